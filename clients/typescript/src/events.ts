import { createParser, type EventSourceMessage } from "eventsource-parser"
import { connected, KamaitachiError } from "./errors.js"

/**
 * Yields the Server-Sent Events of one connection, and throws when that ends. It counts as lost
 * after `patience()` milliseconds of silence, not counting the time that the consumer takes.
 */
export async function* events(
  open: (signal: AbortSignal) => Promise<Response>, patience: () => number, outer?: AbortSignal,
): AsyncGenerator<EventSourceMessage, never> {
  const own = new AbortController(), abort = () => own.abort(outer?.reason)
  const timed = async <T>(pending: Promise<T>): Promise<T> => {
    const timer = setTimeout(() => own.abort(new KamaitachiError({ status: 0, detail: "the server has missed its heartbeats" })), patience())
    return pending.finally(() => clearTimeout(timer))
  }
  outer?.throwIfAborted()
  outer?.addEventListener("abort", abort)
  try {
    const reader = (await timed(open(own.signal))).body!.getReader(), decoder = new TextDecoder()
    const parsed: EventSourceMessage[] = [], parser = createParser({ onEvent: event => parsed.push(event) })
    for (;;) {
      const { done, value } = await timed(connected(reader.read(), own.signal))
      if (done) throw new KamaitachiError({ status: 0, detail: "the server has closed the stream" })
      parser.feed(decoder.decode(value, { stream: true }))
      for (const event of parsed.splice(0)) {
        own.signal.throwIfAborted()
        yield event
      }
    }
  } finally {
    outer?.removeEventListener("abort", abort)
    own.abort()
  }
}
