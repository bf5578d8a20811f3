/**
 * Selects the types of a former release where no type can fit the programs of both. A program sets
 * the options that it needs, once, in any of its modules:
 *
 *     declare module "@turnstile/client" {
 *       interface TypeOptions { signalParameter: false }
 *     }
 *
 * - `signalParameter: false` leaves the second parameter of a throttled function to the program, as
 *   in `(permit, retries = 3) => …`.
 * - `connectionScopes: false` leaves the type of a connection's `scopes` to the program.
 * - `optionalNiceness: false` gives each connection a `niceness` of the type `number`.
 *
 * No option changes what the client does.
 */
// eslint-disable-next-line @typescript-eslint/no-empty-object-type -- programs add to it
export interface TypeOptions {}

/** `Off` if the program has set this option to `false`, and otherwise `On`. */
export type ByOption<Name extends string, On, Off> =
  TypeOptions extends Record<Name, false> ? Off : On;
