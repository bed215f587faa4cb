using System.Diagnostics;

namespace Ordo.Client;

/// <summary>A message to publish.</summary>
/// <param name="Data">
/// The content, of at most 1,000,000 bytes. <c>PublishAsync</c> copies it before returning, so you can then reuse the
/// buffer.
/// </param>
/// <param name="ContentType">
/// A type such as <c>application/json</c>, of at most 200 printable ASCII characters. It can be empty.
/// </param>
public readonly record struct NewMessage(ReadOnlyMemory<byte> Data, string ContentType = "")
{
    /// <summary>Gets the headers, or null for none.</summary>
    /// <remarks>
    /// <para>
    /// Names are case-sensitive and follow the rules for the names of topics. The prefix <c>ordo-dead-letter-</c> is
    /// reserved. The limit is 8,192 bytes in UTF-8, where each header counts 32 bytes besides its name and value.
    /// </para>
    /// <para>
    /// The client adds <c>traceparent</c> and <c>tracestate</c> from <see cref="Activity.Current"/>, unless you set
    /// them or they do not fit. A retry with an idempotency key must repeat all other headers.
    /// </para>
    /// </remarks>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
}
