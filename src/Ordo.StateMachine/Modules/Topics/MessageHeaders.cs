using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using System.Text.Unicode;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Defines the limits and the encoding of the headers of a message.</summary>
/// <remarks>
/// The encoding lists the length-prefixed names and values, sorted by name. Equal headers therefore have equal bytes,
/// which is how a retry is recognized. A message without headers has no bytes.
/// </remarks>
public static class MessageHeaders
{
    /// <summary>
    /// The maximum size of the headers that a client attaches to a message. See <see cref="GetSize"/>.
    /// </summary>
    public const int MaxBytes = 8 * 1024;

    /// <summary>What each header counts besides its text, as in HTTP/2 (RFC 7541, section 4.1).</summary>
    public const int OverheadBytes = 32;

    /// <summary>Returns the size of all names and values in UTF-8, plus <see cref="OverheadBytes"/> for each.</summary>
    public static long GetSize(IReadOnlyDictionary<string, string>? headers) =>
        headers?.Sum(static header =>
            (long)OverheadBytes + header.Key.Length + Encoding.UTF8.GetByteCount(header.Value)
        )
        ?? 0;

    /// <summary>Returns an error message if a client may not publish these headers, and otherwise null.</summary>
    public static string? Validate(IReadOnlyDictionary<string, string>? headers)
    {
        if (headers is null)
        {
            return null;
        }

        if (GetSize(headers) is > MaxBytes and var size)
        {
            return $"The headers of a message must be at most {MaxBytes} bytes, not {size}. Each header counts "
                + $"{OverheadBytes} bytes besides its name and value.";
        }

        return headers.Keys.Select(ValidateName).FirstOrDefault(static error => error is not null);
    }

    internal static byte[] Encode(IReadOnlyDictionary<string, string>? headers)
    {
        if (headers is null)
        {
            return [];
        }

        var writer = new ByteWriter();
        foreach (var (name, value) in headers.OrderBy(static header => header.Key, StringComparer.Ordinal))
        {
            writer.WriteString(name);
            writer.WriteString(value);
        }

        return writer.ToArray();
    }

    /// <summary>Decodes well-formed headers.</summary>
    internal static Dictionary<string, string> Decode(ReadOnlySpan<byte> encoded)
    {
        var headers = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var reader = new ByteReader(encoded); reader.RemainingBytes > 0; )
        {
            headers.Add(reader.ReadString(), reader.ReadString());
        }

        return headers;
    }

    /// <summary>Returns the <see cref="GetSize"/> of encoded headers, or null if they are malformed.</summary>
    internal static int? MeasureEncoded(ReadOnlySpan<byte> encoded)
    {
        var size = 0;
        ReadOnlySpan<byte> previousName = [];
        for (var reader = new ByteReader(encoded); reader.RemainingBytes > 0; )
        {
            var name = reader.ReadLengthPrefixedBytes();
            var value = reader.ReadLengthPrefixedBytes();
            var isValid =
                !reader.HasFailed
                && ResourceNameRules.IsValid(name)
                && name.SequenceCompareTo(previousName) > 0
                && Utf8.IsValid(value);
            if (!isValid)
            {
                return null;
            }

            size += OverheadBytes + name.Length + value.Length;
            previousName = name;
        }

        return size;
    }

    /// <summary>
    /// Adds headers to the fingerprint of a request. The W3C trace context is left out, because a retry with the same
    /// idempotency key usually belongs to another trace. The same is true of the W3C baggage, which tracing libraries
    /// add together with that context.
    /// </summary>
    internal static ulong AddToFingerprint(ReadOnlySpan<byte> encoded, ulong fingerprint, bool includesBaggage)
    {
        for (var reader = new ByteReader(encoded); reader.RemainingBytes > 0; )
        {
            var name = reader.ReadLengthPrefixedBytes();
            var value = reader.ReadLengthPrefixedBytes();
            var belongsToTrace =
                name.SequenceEqual("traceparent"u8)
                || name.SequenceEqual("tracestate"u8)
                || (!includesBaggage && name.SequenceEqual("baggage"u8));
            if (!belongsToTrace)
            {
                fingerprint = Hash64.Compute(value, Hash64.Compute(name, fingerprint));
            }
        }

        return fingerprint;
    }

    private static string? ValidateName(string name) =>
        DeadLetterHeaders.IsReserved(name)
            ? $"Headers that start with '{DeadLetterHeaders.Prefix}' are reserved. Remove or rename them."
            : ResourceNameRules.Validate(name, subject: "header");
}
