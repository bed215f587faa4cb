using System.Diagnostics;

namespace Ordo.Client;

/// <summary>A message to publish.</summary>
public readonly record struct NewMessage
{
    /// <summary>Creates a message without headers.</summary>
    /// <param name="data">The value of <see cref="Data"/>.</param>
    /// <param name="contentType">The value of <see cref="ContentType"/>.</param>
    public NewMessage(ReadOnlyMemory<byte> data, string contentType = "")
    {
        Data = data;
        ContentType = contentType;
    }

    /// <summary>Gets the content, of at most 1,000,000 bytes.</summary>
    /// <remarks><c>PublishAsync</c> copies it before returning, so you can then reuse the buffer.</remarks>
    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>
    /// Gets a type such as <c>application/json</c>, of at most 200 printable ASCII characters. It can be empty.
    /// </summary>
    public string ContentType { get; init; }

    /// <summary>Gets the headers, or null for none.</summary>
    /// <remarks>
    /// <para>
    /// Names are case-sensitive and follow the rules for the names of topics. The prefix <c>ordo-dead-letter-</c> is
    /// reserved. The limit is 8,192 bytes in UTF-8, where each header counts 32 bytes besides its name and value.
    /// </para>
    /// <para>
    /// The client adds <c>traceparent</c> and <c>tracestate</c> from <see cref="Activity.Current"/>, unless you set
    /// them or they do not fit. A retry with an idempotency key must repeat all other headers except <c>baggage</c>.
    /// </para>
    /// </remarks>
    public IReadOnlyDictionary<string, string>? Headers { get; init; }
}
