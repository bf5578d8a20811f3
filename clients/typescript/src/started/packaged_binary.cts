/** CommonJS, because only its `require` resolves packages from this file in both module systems. */
function packagedBinary(ofBundle?: NodeJS.Require): string | undefined {
  const name = `@turnstile/${process.platform}-${process.arch}/bin/turnstile`;
  try {
    return ofBundle ? ofBundle.resolve(name) : require.resolve(name);
  } catch {
    return undefined;
  }
}

export = { packagedBinary };
