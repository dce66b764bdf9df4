/** The few parts of a document that the page needs to run without a browser: elements, their events and a clock. Nothing has a size, so test/extensions/pages/e2e/browser/layout.slow.test.ts and e2e/ have the layout. */
import { onTestFinished, vi } from 'vitest';

type Handler = (event: object) => void;

class SmallNode {
  parentNode: SmallElement | null = null;
  readonly ownerDocument = undefined;
  readonly nodeType: number = 3;
  data = '';

  get nextSibling(): SmallNode | null {
    const { childNodes = [] } = this.parentNode ?? {};
    return childNodes[childNodes.indexOf(this) + 1] ?? null;
  }
  get textContent(): string {
    return this.data;
  }
  remove(): void {
    const { childNodes = [] } = this.parentNode ?? {};
    if (this.parentNode !== null) childNodes.splice(childNodes.indexOf(this), 1);
    this.parentNode = null;
  }
}

export class SmallElement extends SmallNode {
  override readonly nodeType = 1;
  readonly childNodes: SmallNode[] = [];
  readonly attributes = new Map<string, string>();
  readonly handlers = new Map<string, Handler>();
  readonly style = { setProperty() {} };
  readonly dataset: Record<string, string> = {};
  readonly classList = { toggle: (name: string, isOn: boolean) => this.setAttribute('class', isOn ? name : '') };
  /** What a canvas shows. */
  readonly drawn: string[] = [];
  readonly clientWidth = 300;
  readonly clientHeight = 100;
  open = false;
  readonly localName: string;
  value = '';

  constructor(localName: string) {
    super();
    this.localName = localName;
  }

  get firstChild(): SmallNode | null {
    return this.childNodes[0] ?? null;
  }
  override get textContent(): string {
    return this.childNodes.map((each) => each.textContent).join('');
  }
  override set textContent(data: string) {
    this.childNodes.splice(0, Infinity, Object.assign(new SmallNode(), { data }));
  }
  get all(): readonly SmallElement[] {
    return this.childNodes.flatMap((each) => (each instanceof SmallElement ? [each, ...each.all] : []));
  }
  insertBefore(node: SmallNode, before: SmallNode | null): void {
    node.remove();
    this.childNodes.splice(before === null ? Infinity : this.childNodes.indexOf(before), 0, node);
    node.parentNode = this;
  }
  setAttribute(name: string, value: string): void {
    this.attributes.set(name, `${value}`);
  }
  removeAttribute(name: string): void {
    this.attributes.delete(name);
  }
  addEventListener(name: string, handler: Handler): void {
    this.handlers.set(name, handler.bind(this));
  }
  /** Knows names of elements, and classes, of which the last one counts. */
  matches(selector: string): boolean {
    const classes = (this.attributes.get('class') ?? '').split(' ');
    return selector.split(', ').some((each) => (each.includes('.') ? classes.includes(each.replace(/.*\./, '')) : each === this.localName));
  }
  querySelectorAll(selector: string): readonly SmallElement[] {
    return this.all.filter((each) => each.matches(selector));
  }
  querySelector(selector: string): SmallElement | null {
    return this.querySelectorAll(selector)[0] ?? null;
  }
  closest(selector: string): SmallElement | null {
    return this.matches(selector) ? this : (this.parentNode?.closest(selector) ?? null);
  }
  getAttribute(name: string): string | null {
    return this.attributes.get(name) ?? null;
  }
  /** Each element is below the one before it. */
  getBoundingClientRect() {
    const top = 10 + 50 * (this.parentNode?.childNodes.indexOf(this) ?? 0);
    return { left: this.matches('.node') ? 200 : 10, top, right: this.matches('.node') ? 280 : 90, bottom: top + 40 };
  }
  getContext(): object {
    this.drawn.length = 0;
    const note = (name: string, ...args: readonly unknown[]) =>
      this.drawn.length > 15 || this.drawn.push(`${name}(${args})`.replace(/(\.\d\d)\d+/g, '$1'));
    const method =
      (name: string) =>
      (...args: readonly unknown[]) =>
        note(name, ...args) && { width: 0 };
    return new Proxy({}, { get: (_, name: string) => method(name), set: (_, name: string, value) => Boolean(note(name, value)) });
  }
  showModal(): void {
    this.open = true;
  }
  close(): void {
    this.handlers.get('close')?.({ type: 'close' });
  }
  focus(): void {}
  blur(): void {}
}

/** Makes the global objects of a page with this address, for the current test. Returns its elements, and what happens to it. */
export function openPage(hash: string, texts: Readonly<Record<string, string>>) {
  const [root, page, news] = ['html', 'main', 'p'].map((name) => new SmallElement(name)) as [SmallElement, SmallElement, SmallElement];
  const [frames, handlers, timers] = [[] as (() => void)[], [] as [string, Handler][], new Set<{ atMs: number; call: () => void }>()];
  const elements = new Map<string, unknown>([
    ...Object.entries({ page, news }),
    ...Object.entries(texts).map(([id, textContent]) => [id, { textContent }] as const),
  ]);
  let nowMs = 0;
  const globals = {
    document: Object.assign(new EventTarget(), {
      documentElement: root,
      hidden: false,
      hasFocus: () => true,
      getElementById: (id: string) => elements.get(id) ?? null,
      querySelector: (selector: string) => page.all.find(({ localName, open }) => open && selector === `${localName}[open]`) ?? null,
      createElementNS: (_: string, name: string) => new SmallElement(name),
      createTextNode: (data: string) => Object.assign(new SmallNode(), { data }),
    }),
    location: { hash, protocol: 'file:', hostname: '', pathname: '/', href: 'file:///home/ada/playground.html' },
    history: { replaceState: (_state: null, _title: string, to: string) => (globals.location.hash = to.replace(/^\//, '')) },
    performance: { now: () => nowMs },
    setTimeout: (call: () => void, ms: number) => [...timers.add({ atMs: nowMs + ms, call })].at(-1),
    clearTimeout: (timer: never) => timers.delete(timer),
    matchMedia: () => ({ matches: false, addEventListener() {} }),
    getComputedStyle: () => ({ fontSize: '16px', fontFamily: 'sans', getPropertyValue: (name: string) => name }),
    requestAnimationFrame: (frame: () => void) => frames.push(frame),
    addEventListener: (name: string, handler: Handler) => handlers.push([name, handler]),
    devicePixelRatio: 2,
    innerHeight: 100,
    Element: SmallElement,
    HTMLInputElement: class {},
  };
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  onTestFinished(() => void vi.unstubAllGlobals());
  return {
    ...{ root, page, news, document: globals.document, location: globals.location },
    /** Draws the page after this time. */
    pass: async (ms: number) => {
      nowMs += ms;
      for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.call();
      for (const frame of frames.splice(0)) frame();
      // What an action leads to is told by promises.
      await new Promise(setImmediate);
    },
    /** Returns true if the page has prevented what the browser does for this event. */
    send: (name: string, event: object) => {
      const preventDefault = vi.fn();
      for (const [each, handler] of handlers) if (each === name) handler({ preventDefault, target: root, ...event });
      return preventDefault.mock.calls.length > 0;
    },
  };
}
