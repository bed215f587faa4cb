using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Ordo.Client;
using Ordo.CommandLine;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Sequences;

/// <summary>Writes the table of <c>ordo seq list</c>, and reads it back as the input of a deletion.</summary>
internal static class SequenceList
{
    private const string Deleted = "deleted";
    private const string NoValue = "-";

    public static TextTable ToTable(IEnumerable<Proto.Sequence> sequences)
    {
        var table = new TextTable("name", "last", "step", "state", "last used");
        foreach (var sequence in sequences)
        {
            table.AddRow(sequence.Deleted ? ToDeletedRow(sequence) : ToRow(sequence.ToModel()));
        }

        return table;
    }

    /// <summary>
    /// Reads either names or rows of the table, one on each line. The deletion of a row has the condition that the
    /// sequence still has the listed hour of its last use, or is still deleted.
    /// </summary>
    /// <exception cref="CommandException">A line is invalid.</exception>
    public static IEnumerable<Proto.DeleteSequenceRequest> Read(TextReader input)
    {
        var lines = input.ReadToEnd().ReplaceLineEndings("\n").Split('\n');
        bool? isTable = null;
        for (var lineNumber = 1; lineNumber <= lines.Length; lineNumber++)
        {
            var line = lines[lineNumber - 1];

            // Files that were concatenated have a byte order mark at the start of each part.
            var fields = line.TrimStart('\uFEFF').Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
            if (fields is [])
            {
                continue;
            }

            // In a table, a single word is a row that was cut off, and may be the name of another sequence.
            isTable ??= fields.Length > 1;
            if (isTable.Value && fields is ["name", "last", "step", "state", "last", "used"])
            {
                continue;
            }

            if (!isTable.Value && lineNumber == lines.Length)
            {
                throw Invalid(lineNumber, "It has no line break, so its name may be cut off. End every line with one.");
            }

            if ((isTable.Value ? ParseRow(fields) : ParseName(fields)) is not { } request)
            {
                throw Invalid(
                    lineNumber,
                    "Give either one name on each line, or complete rows of 'ordo seq list' whose last use is known."
                );
            }

            if (StateMachine.SequenceRules.ValidateName(request.Name) is { } error)
            {
                throw Invalid(lineNumber, error);
            }

            yield return request;
        }
    }

    private static string[] ToRow(SequenceInfo sequence)
    {
        var last = sequence.LastNumber ?? SequencePrinter.FormatLastId(sequence);
        var state = sequence switch
        {
            { Suspended: true } => "suspended",
            _ when SequencePrinter.IsExhausted(sequence) => "exhausted",
            _ => "active",
        };
        return [sequence.Name, last, $"{sequence.Step}", state, SequencePrinter.FormatLastUse(sequence)];
    }

    /// <remarks>The step is not remembered, so the last ID is known only as a bound.</remarks>
    private static string[] ToDeletedRow(Proto.Sequence sequence)
    {
        var last = sequence switch
        {
            { MustBeNamed: true } => "unknown after a restore",
            { HasNextId: true } => $"below {sequence.NextId}",
            _ => NoValue,
        };
        return [sequence.Name, last, NoValue, Deleted, NoValue];
    }

    private static Proto.DeleteSequenceRequest? ParseName(string[] fields) =>
        fields is [var name] ? new() { Name = name } : null;

    private static Proto.DeleteSequenceRequest? ParseRow(string[] fields) =>
        fields switch
        {
            [var name, _, .., NoValue, Deleted, NoValue] => new() { Name = name, MustBeDeleted = true },
            [var name, _, .., _, _, var text] when ParseHour(text) is { } hour => new()
            {
                Name = name,
                ExpectedLastUsedAt = hour,
            },
            _ => null,
        };

    private static Timestamp? ParseHour(string text) =>
        DateTimeOffset.TryParseExact(
            text,
            SequencePrinter.HourFormat,
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var hour
        )
            ? hour.ToTimestamp()
            : null;

    private static CommandException Invalid(int lineNumber, string advice) =>
        CommandException.Usage($"Nothing was deleted, because line {lineNumber} of the input is invalid. {advice}");
}
