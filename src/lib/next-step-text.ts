/** Shows next steps in the form that works where they are read. A plan with a step that cannot be taken there is left out. */
import { type Advice, idsOfStep, type NextStep, type Plans } from './next-step.ts';
import { type CommandsFor, suggest } from './suggested-command.ts';

/** A terminal, a scenario file, or the buttons of the dashboard and the playground. */
export type Place = CommandsFor | 'scenario' | 'page';

const MAX_STEPS_OF_SENTENCE = 2;

export function formatAdvice({ finding, next }: Advice, place: Place): string {
  const steps = formatPlans(next, place);
  return steps === '' ? finding : `${finding}${finding.includes(': ') ? ';' : ':'} ${steps}`;
}

export function formatPlans(plans: Plans, place: Place): string {
  return possiblePlans(plans, place)
    .map((steps) => steps.reduce((text, step) => `${text}${text.includes(', which ') ? ',' : ''} and ${step}`))
    .join(', or ');
}

/** Returns a numbered list for each plan; null if the plans are short enough for one sentence. */
export function listPlans(plans: Plans, place: Place): string | null {
  const possible = possiblePlans(plans, place);
  if (possible.flat().length <= MAX_STEPS_OF_SENTENCE) return null;
  return possible.map((steps) => steps.map((step, index) => `  ${index + 1}. ${step}`).join('\n')).join('\nor\n');
}

/**
 * Leaves out a plan that repeats a command of an earlier one. Beside `restart n1`, the plan "`restart n4`, and then `promote n2`"
 * would leave the reader to work out which of the two restarts is needed.
 */
function possiblePlans(plans: Plans, place: Place): string[][] {
  const shown: string[][] = [];
  const usedCommands = new Set<string>();
  for (const steps of plans) {
    const texts = steps.map((step) => formatStep(step, place));
    const commands = steps.flatMap(commandsOf).map(withoutArguments);
    if (texts.length === 0 || !texts.every((text) => text !== null) || commands.some((command) => usedCommands.has(command))) continue;
    shown.push(texts);
    for (const command of commands) usedCommands.add(command);
  }
  return shown;
}

/** Returns `promote --force` for `promote n2 --force`. */
function withoutArguments(command: string): string {
  const [name, ...words] = command.split(' ');
  return [name, ...words.filter((word) => word.startsWith('--'))].join(' ');
}

function formatStep(step: NextStep, place: Place): string | null {
  const means = meansOf(step, place);
  return means === null ? null : `${goalOf(step)}${means === '' ? '' : ` ${means}`}${consequenceOf(step)}`;
}

function goalOf(step: NextStep): string {
  const nodes = idsOfStep(step).join(', ');
  switch (step.kind) {
    case 'restart':
      return `start ${nodes || 'it'} again`;
    case 'resume':
      return `resume ${nodes}`;
    case 'heal':
      return `connect ${nodes || 'all nodes'} again`;
    case 'quorum':
      return step.isForced ? 'change it anyway' : 'lower the quorum';
    case 'promote':
      return step.isLastLeader ? `make ${nodes} lead again` : 'make another node lead';
    case 'refill':
      return `make ${nodes} fill the others`;
    case 'purge':
      return `delete the damaged data of ${nodes}`;
    case 'reseed':
      return `copy the leader's data again`;
    case 'accept':
      return `accept the damaged data of ${nodes}`;
    case 'ask':
      return 'check whether a node can be promoted';
    case 'wait':
      return 'its nodes are about to replace the leader by themselves: ask again in a moment';
    case 'up':
      return 'start the cluster again';
    case 'renew':
      return 'start it again';
    case 'status':
      return 'look at the nodes';
  }
}

function consequenceOf(step: NextStep): string {
  if (isUnsafePromotion(step)) return ', which may lose acknowledged writes';
  if (step.kind === 'reseed') return ', which sets the earlier data aside';
  if (step.kind === 'accept') return ', which may return wrong values';
  return step.kind === 'renew' ? ': no node has data any more' : '';
}

function isUnsafePromotion(step: NextStep): boolean {
  return step.kind === 'refill' || (step.kind === 'promote' && (step.isForced === true || step.isAlone === true));
}

/** Returns the words that say how the step is taken; null if it cannot be taken there. */
function meansOf(step: NextStep, place: Place): string | null {
  if (step.kind === 'wait') return '';
  if (place === 'page') return pageMeans(step);
  if (place !== 'scenario') return terminalMeans(step, place);
  const text = scenarioStep(step);
  return text === null ? null : `with the step \`${text}\``;
}

function terminalMeans(
  step: NextStep,
  { option, hasProcesses, compose, removedNodes = [], misconfiguredNodes = [], nodesWithoutContainer = [] }: CommandsFor,
): string | null {
  const ids = idsOfStep(step);
  const withKvctl = `with ${commandsOf(step)
    .map((words) => suggest(words, option))
    .join(' and ')}`;
  if (hasProcesses || !['restart', 'resume', 'reseed', 'purge', 'accept', 'up', 'renew'].includes(step.kind)) return withKvctl;
  if (step.kind === 'accept') return null;
  if (step.kind === 'up' && compose !== undefined) {
    const needsNewContainers = misconfiguredNodes.length > 0 || nodesWithoutContainer.length > 0;
    return `with ${needsNewContainers ? `\`${compose} up -d\`` : suggest('restart', option)}`;
  }
  if (step.kind === 'reseed' || step.kind === 'purge' || step.kind === 'up' || step.kind === 'renew') return 'where it runs';
  if (ids.some((id) => removedNodes.includes(id))) return `by restoring the ${compose === undefined ? 'configuration' : 'Compose file'}`;
  const misconfigured = ids.filter((id) => misconfiguredNodes.includes(id));
  // `restart` would keep the refused variables. Without names, `up` would also replace the containers that run.
  if (misconfigured.length > 0) {
    const logs = suggest(`logs ${misconfigured.join()}`, option);
    return `with \`${compose} up -d ${ids.join(' ')}\`, after correcting the setting that ${logs} names`;
  }
  if (ids.some((id) => nodesWithoutContainer.includes(id))) return `with \`${compose} up -d ${ids.join(' ')}\``;
  if (compose !== undefined) return withKvctl;
  // Without their processes, kvctl cannot tell nodes that are down from nodes that are cut off.
  return `if ${ids.length > 1 ? 'they are' : 'it is'} down`;
}

/** Returns the commands of kvctl that take the step, without the program and the cluster. */
export function commandsOf(step: NextStep): string[] {
  const force = isUnsafePromotion(step) || ('isForced' in step && step.isForced) ? ' --force' : '';
  const nodes = idsOfStep(step).join();
  switch (step.kind) {
    case 'restart':
    case 'resume':
    case 'heal':
      return [`${step.kind} ${nodes}`.trimEnd()];
    case 'reseed':
      return [`restart ${nodes}`];
    case 'quorum':
      return [`quorum ${step.quorum}${force}`];
    case 'promote':
      return [`promote ${nodes}${force}${step.isAlone ? ' --gather none' : ''}`];
    case 'refill':
      return [`promote ${nodes}${force}`];
    case 'purge':
      return [`restart ${nodes} --purge${force}`];
    case 'accept':
      return [`restart ${nodes} --force`];
    case 'ask':
      return [`promote ${nodes} --dry-run`];
    case 'renew':
      return ['down', 'up'];
    case 'up':
    case 'status':
      return [step.kind];
    case 'wait':
      return [];
  }
}

function scenarioStep(step: NextStep): string | null {
  const nodes = idsOfStep(step).join();
  if (step.kind === 'restart' || step.kind === 'resume' || step.kind === 'heal') return `${step.kind}: ${nodes || 'all'}`;
  if (step.kind === 'quorum') return step.isForced ? null : `quorum: ${step.quorum}`;
  if (step.kind !== 'refill' && (step.kind !== 'promote' || step.isAlone)) return null;
  return isUnsafePromotion(step) ? `promote: { node: ${nodes}, force: true }` : `promote: ${nodes}`;
}

/** The button Promote asks for a confirmation if force is needed. */
function pageMeans(step: NextStep): string | null {
  if (step.kind === 'quorum') return step.isForced ? null : `to ${step.quorum}`;
  if (step.kind === 'promote') return step.isAlone ? null : `with the button Promote of ${step.nodes.join()}`;
  const buttons: Partial<Record<NextStep['kind'], string>> = { restart: 'Restart', resume: 'Resume', heal: 'Heal' };
  return step.kind in buttons ? `with the button ${buttons[step.kind]}` : null;
}
