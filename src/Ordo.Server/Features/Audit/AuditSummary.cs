using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Ordo.Server.Json;
using Ordo.Server.Options;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Puts the changes to a sequence into words, for the reports of the CLI and the console.</summary>
/// <remarks>
/// The sentences are not stored, so they can change without a change of the log's format. The records outlive the
/// version that wrote them, so a sentence must not conclude anything from a missing detail.
/// </remarks>
internal static class AuditSummary
{
    /// <summary>Returns whether a change has erased a register, or has altered a period after it was closed.</summary>
    public static bool IsException(AuditRecord record) =>
        record.Action is "sequence.purge" or "sequence.reopen"
        || record.Details.Any(detail => detail.Name == "closedPeriod");

    /// <summary>Returns one or more sentences, or an empty string if the record is not about a sequence.</summary>
    public static string Describe(AuditRecord record)
    {
        var details = record.Details.ToDictionary();
        var change = record.Action switch
        {
            "sequence.create" => "Created the sequence.",
            "sequence.update" when details.ContainsKey("format") => "Changed the format.",
            "sequence.update" => "Changed a setting.",
            "sequence.expire-keys" => "Expired all idempotency keys.",
            "sequence.delete" => "Deleted the sequence.",
            "sequence.purge" => "Purged the sequence. That erased its register, and allows its numbers to repeat.",
            "sequence.advance" => $"Skipped the numbers {Get("from")} to {Get("through")}.",
            "sequence.resume" when Get("deleted") == "true" => "Recorded the last ID of the deleted sequence.",
            "sequence.resume" when Get("suspended") == "true" => "Resumed the sequence after a restore.",
            "sequence.resume" when Get("suspended") is null => "Resumed the sequence, or raised its counters.",
            "sequence.resume" => "Raised the counters past issued numbers, although the sequence was not suspended.",
            "sequence.close" when Get("throughPeriod") is { } last => $"Closed all periods through {last}.",
            "sequence.close" => $"Closed the period {Get("period")}.",
            "sequence.reopen" => $"Reopened the period {Get("period")}.",
            "sequence.trim" => $"Removed the entries up to and including the period {Get("throughPeriod")}.",
            "number.void" => $"Voided {Get("number") ?? $"the number with the ID {Get("id")}"}.",
            _ => null,
        };
        var sentences = record.Details.Select(detail => DescribeDetail(record, detail.Name, detail.Value));
        return change is null ? "" : string.Join(' ', sentences.OfType<string>().Prepend(change));

        string? Get(string name) => details.GetValueOrDefault(name);
    }

    public static string DescribeHistoryStart(Timestamp? start) =>
        start is null
            ? "The audit log starts with the creation of the cluster."
            : $"The audit log starts at {TimeText.Format(start)}. Older records have expired.";

    /// <summary>Returns the user, followed by the subject of its token if there is one.</summary>
    public static string FormatPerson(string? user, string? subject) =>
        string.IsNullOrEmpty(subject) ? user ?? "-" : $"{user} ({QuoteIfAmbiguous(subject)})";

    /// <summary>Quotes a user's text as in CSV, so that it cannot pass for another field.</summary>
    public static string QuoteIfAmbiguous(string text) =>
        text.Any(character => char.IsWhiteSpace(character) || character is '"' or '=') ? Quote(text) : text;

    /// <summary>Returns null for a default, and for a detail that the first sentence contains.</summary>
    private static string? DescribeDetail(AuditRecord record, string name, string value) =>
        (name, value) switch
        {
            ("format", _) => $"The format is {Quote(value)}.",
            ("fromPeriod", _) => $"It applies from the period {value}.",
            ("period", _) when record.Action == "sequence.create" => $"The numbering restarts each {value}.",
            ("yearStart", not "01-01") => $"The year begins on {value} (month and day).",
            ("chronological", "true") => "Dates cannot go backward.",
            ("maxLength", _) => $"A number has at most {value} characters.",
            ("start", not "1") => $"The numbering starts at {value}.",
            ("step", not "1") => $"The step is {value}.",
            ("periodStartIds", _) => $"Some periods have their own first number: {value}.",
            ("keyRetentionMs", _) => $"Idempotency keys are kept for {FormatDuration(value)}.",
            ("trimDelayMs", _) when record.Action == "sequence.update" =>
                $"New numbers with an idempotency key cannot be trimmed for {FormatDuration(value)}.",
            ("issued", _) when record.Details.Any(detail => detail.Name == "throughPeriod") =>
                $"The count of valid numbers in those that were open was {value}.",
            ("permanent", _) => "They can never reopen.",
            ("issued", _) => $"Its count of valid numbers was {value}.",
            ("last", _) => $"Its last number was {value}.",
            // These numbers can be void, so they are not necessarily in use.
            ("used", _) => $"The numbers that had been issued included {value}.",
            ("unused", _) => "No number was in use.",
            ("skip", _) => $"No ID was listed as in use, so {value} IDs were skipped.",
            ("closedPeriod", _) => $"The period {value} was already closed.",
            ("reason", _) => $"The reason was {Quote(value)}.",
            _ => null,
        };

    /// <summary>Doubles the quotes in a user's text, so that it cannot pass for another sentence.</summary>
    private static string Quote(string text) => $"\"{text.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    private static string FormatDuration(string milliseconds) =>
        SettingText.FormatDuration(TimeSpan.FromMilliseconds(long.Parse(milliseconds, CultureInfo.InvariantCulture)));
}
