/** The type of a read-only document. */
export type Document<T> = T extends string | number | boolean | null | undefined
  ? T
  : unknown extends T
    ? T
    : { readonly [Member in keyof T]: Document<T[Member]> };
