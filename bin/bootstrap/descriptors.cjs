// Finds the open files that the caller gave to kvctl besides stdin, stdout and stderr, as with `3>file` or `<(command)`. Node marks the
// first of them close-on-exec, so a program that kvctl starts gets them only if they are passed on explicitly.
//
// This file must be loaded before kvctl opens a file of its own.
'use strict';
const { lstatSync, readdirSync, readlinkSync } = require('node:fs');

const OWN = '/proc/self/fd';

/** Returns the descriptors that arguments name. Without /proc, only these can be told from those of Node. */
function named() {
  return process.argv.flatMap((word) => /(?:^|=)\/dev\/fd\/(\d{1,3})$/.exec(word)?.[1] ?? []).map(Number);
}

/** Returns all descriptors except those of Node, which are anonymous, or both ends of a pipe. */
function listed() {
  const open = readdirSync(OWN).flatMap(describe);
  /** @param {(typeof open)[number]} file */
  const isOfNode = ({ target, mode }) =>
    target.startsWith('anon_inode:') ||
    (target.startsWith('pipe:') && open.some((other) => other.target === target && other.mode !== mode));
  return open.filter((file) => !isOfNode(file)).map(({ descriptor }) => descriptor);
}

/**
 * The mode of the link says whether the file is open for reading or for writing.
 * @param {string} name
 */
function describe(name) {
  try {
    return [{ descriptor: Number(name), target: readlinkSync(`${OWN}/${name}`), mode: lstatSync(`${OWN}/${name}`).mode }];
  } catch {
    // The descriptor with which the directory was read.
    return [];
  }
}

function find() {
  try {
    return listed();
  } catch {
    return named();
  }
}

const inherited = find().filter((descriptor) => descriptor > 2);

/**
 * Returns the option `stdio` with which a program gets every descriptor of the caller under the same number.
 * @returns {('inherit' | 'ignore' | number)[]}
 */
function inheritedStdio() {
  const others = Array.from({ length: Math.max(2, ...inherited) - 2 }, (_, index) => index + 3);
  return ['inherit', 'inherit', 'inherit', ...others.map((descriptor) => (inherited.includes(descriptor) ? descriptor : 'ignore'))];
}

module.exports = { inheritedStdio };
