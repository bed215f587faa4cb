using System;
using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text.Json;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One administrative change.</summary>
/// <param name="Action">The type of the resource and what happened to it, such as <c>sequence.purge</c>.</param>
/// <param name="Name">The name of the resource, user or member. It is empty for the whole cluster.</param>
/// <param name="Details">The arguments of the change. They never include secrets or stored data.</param>
public sealed record AuditRecord(string Action, string Name, IReadOnlyList<(string Name, string Value)> Details)
{
    public string User { get; init; } = AuditRules.SystemUser;

    /// <summary>The subject of the JSON Web Token with which the user has signed in, or null.</summary>
    public string? Subject { get; init; }

    /// <summary>
    /// The issuer of that token, or null. The subject alone does not identify a person, because an admin could bind
    /// another issuer that puts any subject into its tokens.
    /// </summary>
    public string? Issuer { get; init; }

    /// <summary>The time in Unix milliseconds, according to the member that received the request.</summary>
    public long TimeMs { get; init; }

    /// <summary>The offset in the audit topic, or 0 if the record is not stored yet.</summary>
    public long Offset { get; init; }

    /// <summary>Encodes the record that a log entry carries, if it has one.</summary>
    public static void Write(ByteWriter writer, AuditRecord? record) =>
        writer.WriteLengthPrefixedBytes(record is null ? [] : record.ToJson().Span);

    public static AuditRecord? Read(ref ByteReader reader)
    {
        var json = reader.ReadLengthPrefixedBytes();
        try
        {
            return json.IsEmpty ? null : FromJson(json.ToArray(), offset: 0);
        }
        catch (HistoryReadException)
        {
            reader.MarkFailed();
            return null;
        }
    }

    /// <summary>Creates a record with those details that are neither null nor empty.</summary>
    internal static AuditRecord Create(string action, string name, params (string Name, object? Value)[] details)
    {
        var texts = details.Select(static detail => (detail.Name, Value: FormatValue(detail.Value)));
        return new AuditRecord(action, name, [.. texts.Where(static detail => detail.Value.Length > 0)]);
    }

    /// <exception cref="HistoryReadException">The bytes are not a record.</exception>
    internal static AuditRecord FromJson(ReadOnlyMemory<byte> json, long offset)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var root = document.RootElement;
            var details = root.GetProperty("details").EnumerateObject();
            return new AuditRecord(
                root.GetProperty("action").ToString(),
                root.GetProperty("name").ToString(),
                [.. details.Select(static detail => (detail.Name, detail.Value.ToString()))]
            )
            {
                User = root.GetProperty("user").ToString(),
                Subject = root.TryGetProperty("subject", out var subject) ? subject.ToString() : null,
                Issuer = root.TryGetProperty("issuer", out var issuer) ? issuer.ToString() : null,
                TimeMs = TimestampFormat.Parse(root.GetProperty("time").GetString()) ?? throw new FormatException(),
                Offset = offset,
            };
        }
        catch (Exception e)
            when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new HistoryReadException($"The audit record at offset {offset} is malformed.", e);
        }
    }

    /// <remarks>
    /// All members must write the same bytes. The default encoder escapes everything beyond ASCII, so its output does
    /// not depend on the Unicode version of the runtime.
    /// </remarks>
    internal ReadOnlyMemory<byte> ToJson()
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        json.WriteString("time", TimestampFormat.Format(TimeMs));
        json.WriteString("user", User);
        if (Subject is not null)
        {
            json.WriteString("subject", Subject);
        }

        if (Issuer is not null)
        {
            json.WriteString("issuer", Issuer);
        }

        json.WriteString("action", Action);
        json.WriteString("name", Name);
        json.WriteStartObject("details");
        foreach (var (name, value) in Details)
        {
            json.WriteString(name, value);
        }

        json.WriteEndObject();
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenMemory;
    }

    private static string FormatValue(object? value) =>
        value switch
        {
            bool flag => flag ? "true" : "false",
            IEnumerable<string> items => string.Join(", ", items.Order(StringComparer.Ordinal)),
            _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
        };
}
