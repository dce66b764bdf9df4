/** The option `--runs` of `bench` and `run`. */
import { Option } from 'commander';
import { integer } from './parsers.ts';

const MAX_RUNS = 100;

/** @param what names the thing that is repeated */
export function runsOption(what: string): Option {
  return new Option('--runs <n>', `repeat the whole ${what} n times and show the spread between runs`).argParser(integer(1, MAX_RUNS));
}
