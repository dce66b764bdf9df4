/**
 * The parts of all web pages: the frame with its security policy and style sheet, paragraphs, tables and figures.
 *
 * All text from outside passes escapeHtml. The policy also forbids all scripts and requests, in case something was forgotten.
 */
import type { Picture } from '../charts/chart.ts';
import { headingOf, identifyingColumns, type Table, type TableColumn } from '../tables/table.ts';

/** Forbids every request. `data:` is allowed for images because some browsers treat the download link as one. */
const POLICY = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'none'; base-uri 'none'";
/** A phone shows tables with more columns than this as a list per row. */
const NARROW_COLUMNS = 5;

/** Rendered charts by name, as SVG elements. A chart that could not be rendered is missing. */
export type Pictures = ReadonlyMap<string, string>;

/** The beginning of every page that kvctl writes. It is distinctive enough to recognise these pages. */
export const PAGE_BEGIN = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
`;

export function page(title: string, body: readonly string[]): string {
  return `${PAGE_BEGIN}<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="referrer" content="no-referrer">
<title>${escapeHtml(title)}</title>
<link rel="icon" href="data:,">
<style>${STYLE}</style>
</head>
<body>
${body.filter((part) => part !== '').join('\n')}
</body>
</html>
`;
}

export function section(title: string, ...content: readonly string[]): string {
  return `<section><h2>${escapeHtml(title)}</h2>\n${content.join('\n')}\n</section>`;
}

/** Returns a section that opens when its title is clicked, and when the page is printed. */
export function foldedSection(title: string, isOpen: boolean, ...content: readonly string[]): string {
  return `<details${isOpen ? ' open' : ''}><summary><h2>${escapeHtml(title)}</h2></summary>\n${content.join('\n')}\n</details>`;
}

/** Returns a fold within a section. */
export function foldedList(title: string, content: string): string {
  return `<details class="rows"><summary>${escapeHtml(title)}</summary>\n${content}\n</details>`;
}

export function paragraph(text: string, className?: string): string {
  return `<p${className === undefined ? '' : ` class="${className}"`}>${escapeHtml(text)}</p>`;
}

/** A figure can be wider than the screen, so it takes the focus, which lets the keyboard scroll it. So does the frame of a table. */
export function figureElement(svg: string, name: string, alt: string): string {
  return `<figure role="img" tabindex="0" aria-label="${escapeHtml(alt)}" id="figure-${name}">${inline(svg, name)}</figure>`;
}

/** Returns a picture below its title, which is text of the page. */
export function titledFigure(svg: string, { name, title, subtitle, legend, alt, isWide }: Picture): string {
  const small = [...subtitle, ...(legend.length === 0 ? [] : [legend.join(' · ')])]
    .map((line) => `<span>${escapeHtml(line)}</span>`)
    .join('');
  const caption = `<figcaption>${escapeHtml(title)}${small}</figcaption>`;
  return `<figure id="figure-${name}">${caption}<div role="img"${isWide ? ' tabindex="0"' : ''} aria-label="${escapeHtml(alt)}">${inline(svg, name)}</div></figure>`;
}

/**
 * Prepares an SVG element for a page. Its ids get a prefix, because clip paths of several charts on one page would be mixed up otherwise.
 * Namespaces are only needed in files, and are removed so that the page contains no address at all.
 */
function inline(svg: string, name: string): string {
  return svg
    .replaceAll(/ xmlns(:\w+)?="[^"]*"/g, '')
    .replaceAll(/\bid="([^"]+)"/g, `id="${name}-$1"`)
    .replaceAll(/url\(#([^)]+)\)/g, `url(#${name}-$1)`)
    .replace('<svg ', '<svg aria-hidden="true" focusable="false" ');
}

/**
 * Returns a table with its notes. A *brief* column is one that is important enough for a phone. There, a table with many columns shows only
 * the brief ones until the reader selects "All columns"; then each row becomes a list with headings. If no column is brief, a phone always
 * shows these lists.
 */
export function table({ columns, rows, notes, chosenRow, columnsTitle }: Table, caption: string, className = ''): string {
  // A matrix keeps its shape on a phone.
  const hasManyColumns = columns.length > NARROW_COLUMNS && columnsTitle === undefined;
  const hasBrief = hasManyColumns && columns.some(({ isBrief }) => isBrief);
  const labels = identifyingColumns(columns, rows);
  // The class `minor` hides a column on a phone.
  const phoneClasses = columns.map(({ isBrief }, i) => (hasBrief && !isBrief && !labels.includes(i) ? ['minor'] : []));
  const head = columns.map(({ heading, unit, isNumber }, i) => {
    const classes = classAttribute([...(isNumber ? ['number'] : []), ...(phoneClasses[i] ?? [])]);
    const isJoined = unit === '' || unit.startsWith('/');
    // Firefox would break a line after the slash of `writes/s`.
    const text = escapeHtml(isJoined ? heading + unit : heading).replace(/\w{1,40}\/s$/, '<span class="word">$&</span>');
    return `<th scope="col"${classes}>${text}${isJoined ? '' : ` <span class="unit">${unit}</span>`}</th>`;
  });
  const headings = columns.map((column) => escapeHtml(headingOf(column)));
  const body = rows.map((row, index) => {
    const cells = row.map((cell, i) => {
      const classes = classAttribute([...cellClasses(cell, columns[i] as TableColumn, index), ...(phoneClasses[i] ?? [])]);
      return `<td data-label="${headings[i]}"${classes}>${escapeHtml(cell)}</td>`;
    });
    return `<tr${index === chosenRow ? ' class="chosen"' : ''}>${cells.join('')}</tr>`;
  });
  const notesHtml = notes.map((note) => paragraph(note, 'small')).join('');
  const spanning =
    columnsTitle === undefined ? '' : `<tr><td></td><th colspan="${columns.length - 1}">${escapeHtml(columnsTitle)}</th></tr>`;
  const names = [className, columnsTitle === undefined ? '' : 'matrix', phoneLayoutClass(hasManyColumns, hasBrief)]
    .filter((name) => name !== '')
    .join(' ');
  const allColumnsSwitch = hasBrief ? '<label class="more"><input type="checkbox"> All columns</label>' : '';
  return (
    `<div class="wide" tabindex="0"><table class="${names}" aria-label="${escapeHtml(caption)}">` +
    `<thead>${spanning}<tr>${head.join('')}</tr></thead><tbody>${body.join('\n')}</tbody></table></div>${allColumnsSwitch}${notesHtml}`
  );
}

/** On a phone, a table of the class `brief` begins with its brief columns, and one of the class `many` always has a list per row. */
function phoneLayoutClass(hasManyColumns: boolean, hasBrief: boolean): string {
  if (hasBrief) return 'brief';
  return hasManyColumns ? 'many' : '';
}

/** A longer text gets several lines. */
const MAX_UNWRAPPED_LENGTH = 45;
/** A phone breaks lines within a word only in cells that have such a long one, for example a key or a list of nodes. */
const LONG_WORD = /\S{15}/;
/** A number with its unit in a column of text, like `124 ms`, which stays on one line. */
const VALUE = /^\S{0,20}\d \S{1,3}$/;

function cellClasses(cell: string, { isNumber, isWrapped, badRows, indentedRows }: TableColumn, row: number): string[] {
  const classes: string[] = [];
  if (isNumber) classes.push('number');
  else if (VALUE.test(cell)) classes.push('value');
  if (badRows?.includes(row)) classes.push('bad');
  if (indentedRows?.includes(row)) classes.push('indented');
  if (isWrapped) classes.push('items');
  if (cell.length > MAX_UNWRAPPED_LENGTH) classes.push('long');
  if (LONG_WORD.test(cell)) classes.push('unbroken');
  return classes;
}

function classAttribute(names: readonly string[]): string {
  return names.length === 0 ? '' : ` class="${names.join(' ')}"`;
}

export function downloadLink(file: string, data: unknown, note: string): string {
  const href = `data:application/json;charset=utf-8,${encodeURIComponent(JSON.stringify(data))}`;
  return `<p class="screen"><a download="${file}" href="${href}">Save the results as JSON</a>. ${escapeHtml(note)}</p>`;
}

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/**
 * Colours and typeface are those of the dashboard (src/extensions/pages/browser/style.css). In the dark theme, charts have their
 * lightness inverted and keep their hues. On a phone, below 40 rem, only a chart over time is wider than the screen.
 */
const STYLE = `
:root { color-scheme: light dark; --text: #1f1f1f; --quiet: #585855; --paper: #fff; --back: #fbfbf9; --rule: #cbcbc5; --accent: #0072b2; --chosen: #e3eef6; --bad: #b3261e; --good: #00694d; --doubtful: #8a5a00; }
@media screen and (prefers-color-scheme: dark) { figure svg { filter: invert(.88) hue-rotate(180deg); } :root { --paper: #1f1f1f; --good: #5fd0a5; --doubtful: #f0c060; --text: #f0f0ec; --quiet: #b8b8b2; --back: #161615; --rule: #4e4e4a; --accent: #56b4e9; --chosen: #22384a; --bad: #ff8a7a; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 58rem; padding: 2rem 1.25rem 4rem; background: var(--back); color: var(--text); font: 1rem/1.5 Inter, system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif; }
h1 { font-size: 1.9rem; line-height: 1.2; margin: 0 0 .5rem; letter-spacing: -.01em; text-wrap: balance; }
h2 { font-size: 1.05rem; margin: 2rem 0 .6rem; }
h3 { font-size: 1rem; margin: 1.6rem 0 .4rem; }
p, dd, li { max-width: 50rem; }
.about { margin: 0 0 .6rem; color: var(--quiet); font-size: .9rem; }
.finding { font-size: 1.1rem; color: var(--quiet); margin: 0 0 .8rem; }
.small { color: var(--quiet); font-size: .85rem; margin: .3rem 0; }
a { color: var(--accent); }
details { border-top: 1px solid var(--rule); }
details:last-of-type { border-bottom: 1px solid var(--rule); }
summary { cursor: pointer; padding: .6rem 0; }
summary h2 { display: inline; margin: 0; }
details[open] { padding-bottom: 1.2rem; }
.led { margin-bottom: 1.2rem; }
body details.rows { border: 0; font-size: .88rem; }
.wide, .timeline { overflow-x: auto; }
table { border-collapse: collapse; font-size: .88rem; font-variant-numeric: tabular-nums; }
.first table { width: 100%; font-size: .95rem; }
.first .table, .first .judgement { margin-top: 1rem; }
.lines { margin: .4rem 0; padding: 0; list-style: none; overflow-wrap: anywhere; }
.first h2 { margin: 1.4rem 0 .2rem; font-size: 1rem; }
.first .answer h2 { font-size: 1.5rem; line-height: 1.25; }
.part { margin-bottom: 1.4rem; }
.part + .part { border-top: 1px solid var(--rule); }
.first .part > h2 { font-size: 1.3rem; line-height: 1.25; margin-top: .8rem; }
.part h3 { font-size: .95rem; margin: .6rem 0 0; text-wrap: balance; }
.part p:not(.small) { font-size: .95rem; line-height: 1.4; margin: .6rem 0; }
.result { font-weight: 700; }
.circumstances { max-width: none; margin-bottom: 1rem; }
.circumstances span { display: inline-block; }
th, td { padding: .32rem .65rem; text-align: left; border-bottom: 1px solid var(--rule); white-space: nowrap; vertical-align: bottom; }
th { font-weight: 600; color: var(--quiet); font-size: .84rem; white-space: normal; }
th .unit { display: block; font-weight: 400; }
tbody th, td { vertical-align: top; }
body .first .wide table.matrix { width: auto; min-width: min(100%, 24rem); }
.matrix th + th, .matrix td + td { min-width: 2.2rem; }
.matrix thead td { border: 0; }
.matrix th[colspan] { text-align: center; }
.matrix tbody td:first-child { color: var(--quiet); font-weight: 600; }
.chosen td { background: var(--chosen); font-weight: 700; }
.number { text-align: right; }
.word { white-space: nowrap; }
table td.indented { padding-left: 1.5em; }
.long { white-space: normal; min-width: 16rem; }
.items { white-space: normal; min-width: 0; }
.dense { font-size: .74rem; }
.dense th, .dense td { padding: .25rem .38rem; }
.dense th { white-space: normal; }
.bad { color: var(--bad); }
td.bad, li.bad, p.bad { font-weight: 600; }
.good { color: var(--good); }
.doubtful { color: var(--doubtful); }
figure { margin: 1.2rem 0 1.8rem; background: var(--paper); border-radius: 6px; padding: .5rem; }
figure svg { display: block; max-width: 100%; height: auto; }
:is(.large, .figures, .scrolls) svg { zoom: 1.1; margin-inline: auto; }
.large figure, .figures.phone { margin-bottom: .4rem; }
.legend { margin: 0; }
.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 28rem), 1fr)); gap: 1rem; margin: 1.2rem 0 1.8rem; }
.figures figure { margin: 0; max-width: 34rem; padding: .7rem; }
.figures.phone { display: none; }
figcaption { font-size: .95rem; font-weight: 600; line-height: 1.3; margin-bottom: .5rem; }
figcaption span { display: block; font-size: .78rem; font-weight: 400; color: var(--quiet); overflow-wrap: anywhere; }
.more { display: none; }
dt { font-weight: 600; margin-top: .7rem; }
dd { margin: 0; }
code { font-size: .9em; overflow-wrap: anywhere; }
@media screen and (min-width: 75rem) {
  body:has(th:nth-child(9)) { max-width: 84rem; }
  body:not(:has(.split)) .first table { width: auto; min-width: 55rem; }
  body:not(:has(.split)) :is(.large, .scrolls) { max-width: 58rem; }
  td:not(.number) { white-space: normal; }
  table:has(th:nth-child(14)) { font-size: .8rem; th, td { padding-inline: .25rem; font-size: inherit; } }
  body:has(.split) { max-width: 84rem; padding-top: 1.2rem; }
  body:has(.split) .finding { max-width: none; margin-bottom: .2rem; }
  .split, .halves { display: grid; grid-template-columns: minmax(0, 1fr) minmax(0, 1fr); grid-auto-flow: dense; column-gap: 2rem; }
  .split > * { grid-column: 1 / -1; }
  .split > .chart { grid-column: 1; }
  .split > .answer { grid-column: 1; align-self: center; }
  .split:not(:has(.part)) > .table { grid-column: 2; margin-top: 0; }
  .led { grid-auto-flow: row; }
  .split.led > :is(.chart, .table, .answer) { grid-column: 1 / -1; }
  .split.led > .half { grid-column: auto; }
  .led .circumstances { margin: .4rem 0 0; }
  .split.led > .table table { width: auto; min-width: 36rem; }
  body:has(.led) .about { max-width: none; }
  .split figure { margin: .8rem 0 0; }
  .split h2 { margin-top: .8rem; text-wrap: balance; }
  .split th, .split td { padding: .15rem .45rem; }
}
@media screen and (max-width: 40rem) {
  body { padding: 1rem .9rem 3rem; }
  h1 { font-size: 1.5rem; }
  h1, h2, p, dd { overflow-wrap: anywhere; }
  figure { margin-inline: -.4rem; padding: .2rem; overflow-x: auto; }
  figure svg { max-width: none; }
  .scrolls figure > div { overflow-x: auto; }
  :is(.scrolls, .timeline) figure::after { content: 'Scroll sideways to see the whole chart.'; position: sticky; left: 0; font: .78rem system-ui, sans-serif; color: var(--quiet); }
  .timeline figure { margin-inline: 0; }
  .figures figure { margin-inline: -.4rem; padding: .6rem .4rem; }
  .large { display: none; }
  .figures svg { max-width: 100%; }
  .figures.phone { display: grid; }
  th, td { padding: .28rem .2rem; white-space: normal; }
  .unbroken, dt { overflow-wrap: anywhere; }
  td.number, td.value { white-space: nowrap; }
  .long { min-width: 0; }
  .brief { width: 100%; }
  .more { display: block; padding: .4rem 0; font-size: .84rem; }
  .wide:not(:has(+ .more :checked)) .minor { display: none; }
  :is(.many, .wide:has(+ .more :checked) .brief) {
    thead { display: none; }
    tr { display: block; padding: .5rem 0; border-bottom: 1px solid var(--rule); }
    td { display: flex; justify-content: space-between; gap: 1rem; border: 0; font-size: .84rem; text-align: right; }
    td::before { content: attr(data-label); color: var(--quiet); text-align: left; }
  }
}
@media print { details::details-content { content-visibility: visible; block-size: auto; } summary { list-style: none; } .figures { grid-template-columns: 1fr 1fr; } body { max-width: none; padding: 0; background: #fff; color: #000; font-size: 10pt; } figure, table, tr, dl > div { break-inside: avoid; } h2, h3, summary { break-after: avoid; } table, .first table, table.dense, .small { font-size: 7.5pt; } th, td { padding: .15rem .3rem; white-space: normal; font-size: inherit; } td.number, td.value { white-space: nowrap; } .wide { overflow: visible; } .dense th, .dense td { padding: .1rem .15rem; } .screen, details:has(> .screen) { display: none; } }
`;
