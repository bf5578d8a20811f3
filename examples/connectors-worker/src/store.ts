/** Stands for a database: each page is a file in a folder that all pods share. */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** Stores a page. An attempt that repeats it replaces the file. */
export async function storePage(name: string, records: string[]): Promise<void> {
  const file = join(process.env["STORE_FOLDER"] ?? ".", `${name}.json`);
  // A pod that is killed must not leave half a page.
  const draft = `${file}.${process.pid}`;
  await writeFile(draft, JSON.stringify(records));
  await rename(draft, file);
}
