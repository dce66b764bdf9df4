// Collects the licences of the packages that a build contains. Each licence demands that its text goes with the code.
//
// Invariant: every package gets a text. Otherwise the build fails.
import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

/** @typedef {{ name: string, version: string, license?: string, author?: string | { name: string } }} Manifest */

/** Matches the directory of the innermost package in a path. */
const PACKAGE_DIRECTORY = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/;

/** A section that is shorter only names the licence. */
const SHORTEST_LICENCE = 400;

/** The terms of the MIT licence, as https://spdx.org/licenses/MIT has them. */
const MIT_TERMS = `Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in all
copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN THE
SOFTWARE.`;

/**
 * Returns the licences of the packages to which the files belong.
 * @param {readonly string[]} files
 * @returns {string}
 */
export function licencesOf(files) {
  const directories = new Set(files.flatMap((file) => PACKAGE_DIRECTORY.exec(file.replaceAll(sep, '/'))?.[0] ?? []));
  const entries = [...directories].sort().map((directory) => {
    /** @type {Manifest} */
    const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    const text = readLicenceFiles(directory) ?? readLicenceSection(directory) ?? standardText(manifest);
    return `${manifest.name} ${manifest.version} (${manifest.license})\n\n${text}`;
  });
  return `${entries.join(`\n\n${'-'.repeat(80)}\n\n`)}\n`;
}

/**
 * @param {string} directory
 * @param {RegExp} name
 * @returns {string[]} the texts of the files with such a name
 */
function readFilesNamed(directory, name) {
  const files = readdirSync(directory).filter((file) => name.test(file));
  return files.map((file) => readFileSync(join(directory, file), 'utf8').trim());
}

/**
 * @param {string} directory
 * @returns {string | null}
 */
function readLicenceFiles(directory) {
  const text = readFilesNamed(directory, /^(?:licen[cs]e|copying|notice)/i).join('\n\n');
  return text === '' ? null : text;
}

/**
 * Returns the section "License" of the package's README, if it has the whole text of a licence.
 * @param {string} directory
 * @returns {string | null}
 */
function readLicenceSection(directory) {
  const [readme = ''] = readFilesNamed(directory, /^readme/i);
  const section = readme.split(/^#{1,6} /m).find((text) => /^licen[cs]e\b/i.test(text)) ?? '';
  const text = section.slice(section.indexOf('\n') + 1).trim();
  return text.length >= SHORTEST_LICENCE && /copyright/i.test(text) ? text : null;
}

/**
 * Returns the standard text for a package that only names its licence. Throws unless that is MIT.
 * @param {Manifest} manifest
 * @returns {string}
 */
function standardText({ name, license, author }) {
  if (license !== 'MIT') throw new Error(`expected the package ${name} to have the text of its licence (${license}), found none`);
  const holder = (typeof author === 'object' ? author.name : author) ?? `the authors of ${name}`;
  return `Copyright (c) ${holder}\n\n${MIT_TERMS}`;
}
