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
    /// Reads names or rows of the table, one on each line. The deletion of a row has the condition that the sequence
    /// has not been used since it was listed.
    /// </summary>
    /// <exception cref="CommandException">A line is neither a name nor a row.</exception>
    public static IEnumerable<Proto.DeleteSequenceRequest> Read(TextReader input)
    {
        for (var lineNumber = 1; input.ReadLine() is { } line; lineNumber++)
        {
            // Files that were concatenated have a byte order mark at the start of each part.
            var fields = line.TrimStart('\uFEFF').Split(default(char[]), StringSplitOptions.RemoveEmptyEntries);
            if (fields is [] or ["name", "last", "step", "state", "last", "used"])
            {
                continue;
            }

            if (ParseRow(fields) is not { } request)
            {
                throw Invalid(lineNumber, "Give one name on each line, or the table of 'ordo seq list'.");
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
        var last = SequencePrinter.HasIssued(sequence) ? sequence.LastNumber ?? $"{sequence.LastId}" : "none";
        var state = sequence switch
        {
            { Suspended: true } => "suspended",
            _ when SequencePrinter.IsExhausted(sequence) => "exhausted",
            _ => "active",
        };
        return [sequence.Name, last, $"{sequence.Step}", state, SequencePrinter.FormatLastUse(sequence)];
    }

    /// <remarks>The step is not remembered, so the last ID is known only as a bound.</remarks>
    private static string[] ToDeletedRow(Proto.Sequence sequence) =>
        [sequence.Name, sequence.HasNextId ? $"below {sequence.NextId}" : NoValue, NoValue, Deleted, NoValue];

    private static Proto.DeleteSequenceRequest? ParseRow(string[] fields) =>
        fields switch
        {
            [var name] => new() { Name = name },
            [var name, _, .., NoValue, Deleted, NoValue] => new() { Name = name, MustBeDeleted = true },
            [var name, _, .., _, _, SequencePrinter.UnknownTime] => new() { Name = name },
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
