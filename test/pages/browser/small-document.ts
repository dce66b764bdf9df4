/** The few parts of a document that the page needs to run without a browser: elements, their events and a clock. Nothing has a size, so layout.test.ts and e2e/ have the layout. */
import { vi } from 'vitest';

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
  readonly classList = { toggle() {} };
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
  getBoundingClientRect() {
    return { left: 0, top: 0, right: 0, bottom: 0 };
  }
  getContext(): object {
    return new Proxy({}, { get: () => () => ({ width: 0 }), set: () => true });
  }
  focus(): void {}
  blur(): void {}
}

/** Makes the global objects of a page with this address. Returns its elements, and what happens to it. */
export function openPage(hash: string, texts: Readonly<Record<string, string>>) {
  const [root, frames, handlers] = [new SmallElement('html'), [] as (() => void)[], new Map<string, Handler>()];
  const elements = new Map(['page', 'news', ...Object.keys(texts)].map((id) => [id, new SmallElement('main')]));
  for (const [id, text] of Object.entries(texts)) (elements.get(id) as SmallElement).textContent = text;
  let nowMs = 0;
  const globals = {
    document: {
      documentElement: root,
      hasFocus: () => true,
      getElementById: (id: string) => elements.get(id) ?? null,
      querySelector: () => null,
      createElementNS: (_: string, name: string) => new SmallElement(name),
      createTextNode: (data: string) => Object.assign(new SmallNode(), { data }),
    },
    location: { hash, protocol: 'file:', hostname: '' },
    history: { replaceState: (_state: null, _title: string, to: string) => (globals.location.hash = to) },
    performance: { now: () => nowMs },
    matchMedia: () => ({ matches: false, addEventListener() {} }),
    getComputedStyle: () => ({ fontSize: '16px', fontFamily: 'sans', getPropertyValue: () => 'black' }),
    requestAnimationFrame: (frame: () => void) => frames.push(frame),
    addEventListener: (name: string, handler: Handler) => handlers.set(name, handler),
    devicePixelRatio: 1,
    Element: SmallElement,
    HTMLInputElement: SmallElement,
  };
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value);
  return {
    page: elements.get('page') as SmallElement,
    location: globals.location,
    /** Draws the page after this time. */
    pass: (ms: number) => {
      nowMs += ms;
      for (const frame of frames.splice(0)) frame();
    },
    send: (name: string, event: object) => handlers.get(name)?.({ preventDefault() {}, target: root, ...event }),
  };
}
