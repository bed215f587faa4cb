using System.Collections.Concurrent;
using Ordo.Cli.Clients;
using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;

namespace Ordo.Cli.Resume;

/// <summary>Turns the files of <c>--used</c> into used numbers.</summary>
/// <remarks>
/// No sequence may resume from a damaged file. An unreadable or missing row could hold the highest number of any
/// sequence, which would then be issued again.
/// </remarks>
internal sealed class ResumeInput(string[] paths, NumberFileOptions options)
{
    /// <summary>It is complete once all files have been read.</summary>
    public StrayNumberCheck StrayNumbers { get; } = new(options.Shapes);

    /// <summary>Lists the formats of the sequences, by which the reader finds the columns.</summary>
    /// <param name="sequence">The sequence of the files that have no column for it, or null.</param>
    /// <param name="definition">The settings of that sequence if it is missing, or null.</param>
    public static async Task<NumberFileOptions> GetOptionsAsync(
        OrdoClient client,
        string? sequence,
        string? column,
        SequenceOptions? definition
    )
    {
        var shapesByFormat = new ConcurrentDictionary<string, NumberShape>(StringComparer.Ordinal);
        var shapes = new ConcurrentDictionary<string, NumberShape>(StringComparer.Ordinal);
        var existing = await client.ListSequencesAsync().ToListAsync();
        await ResumeRun.ForEachAsync(existing, AddShapeAsync, CancellationToken.None);
        if (sequence is not null && !shapes.ContainsKey(sequence))
        {
            shapes[sequence] = GetShape((definition ?? throw ClientErrors.SequenceNotFound(sequence)).Format);
        }

        return new NumberFileOptions(shapes, sequence, column, ReadsAllSequences: true);

        NumberShape GetShape(string? format) =>
            shapesByFormat.GetOrAdd(format ?? NumberShape.PlainIdFormat, static key => new NumberShape([key]));

        // The list has only the newest format. If that is all digits, a number in an earlier one would seem damaged.
        async Task AddShapeAsync(SequenceInfo item)
        {
            var shape = GetShape(item.Format);
            var needsAllFormats = item.Format is not null && (shape.IsNumeric || item.Name == sequence);
            var details = needsAllFormats ? await client.GetSequence(item.Name).GetAsync() : null;
            shapes[item.Name] = details?.Register?.Formats is { Count: > 1 } formats
                ? new NumberShape([.. formats.Select(entry => entry.Format)])
                : shape;
        }
    }

    /// <exception cref="CommandException">A file cannot be read, or the files lack the expected numbers.</exception>
    public IEnumerable<UsedNumber> Read()
    {
        // This states that no sequence of the cluster has issued a number.
        if (paths is [NumberFileReader.None])
        {
            yield break;
        }

        var hasNumbers = false;
        foreach (var path in paths)
        {
            var fileName = paths.Length > 1 ? path : null;
            var reader = new NumberFileReader(options, row => StrayNumbers.Add(ToUsedNumber(row, fileName)));
            foreach (var row in NumberFileInput.Read(path, reader.Read))
            {
                hasNumbers |= options.Sequence is null || row.Sequence == options.Sequence;
                yield return ToUsedNumber(row, fileName);
            }

            reader.Notes.ForEach(note => StandardError.WriteLine(fileName is null ? note : $"'{fileName}': {note}"));
        }

        if (!hasNumbers)
        {
            var missing = options.Sequence is null ? "no numbers" : $"no number of '{options.Sequence}'";
            throw new CommandException(
                $"The export has {missing}, so nothing was changed. Check the query that wrote it."
            );
        }
    }

    /// <summary>Returns an error message if the plan shows that a file is damaged, and otherwise null.</summary>
    public static string? FindDamage(ResumePlan plan) =>
        plan.Sequences.Find(sequence => sequence.CutOffRow is not null)?.CutOffRow is { } row
            ? $"{row.Location} has an invalid number and no line break, so the file seems cut off. Nothing was "
                + "changed. Export the numbers again, with a final line break."
            : null;

    private static UsedNumber ToUsedNumber(NumberRow row, string? fileName) =>
        new(row.Sequence, row.Number)
        {
            Line = row.Line,
            FileName = fileName,
            MayBeCutOff = !row.HasLineBreak,
        };
}
