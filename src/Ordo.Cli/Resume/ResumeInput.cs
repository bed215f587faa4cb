using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Resume;

/// <summary>Turns the value of <c>--used</c> into used numbers, and detects a damaged file.</summary>
internal sealed class ResumeInput(string path)
{
    /// <summary>
    /// In the row <c>NAME,none</c>, this word states that the sequence has never issued a number. In
    /// <c>--used none</c>, it states that no sequence of the cluster has.
    /// </summary>
    private const string None = "none";

    private const int MaxListedErrors = 10_000;

    private long _damagedCount;
    private NumberRow? _lastRow;

    public IEnumerable<UsedNumber> Read()
    {
        if (path == None)
        {
            yield break;
        }

        var hasNumbers = false;
        foreach (var row in NumberFileInput.Read(path))
        {
            _lastRow = row;
            var nameError = SequenceRules.ValidateName(row.Sequence);
            if (row.Error is null && nameError is null)
            {
                hasNumbers = true;
                yield return new UsedNumber(row.Sequence!, row.Number == None ? null : row.Number) { Line = row.Line };
            }
            else if (++_damagedCount <= MaxListedErrors)
            {
                StandardError.WriteLine(row.Error ?? $"Line {row.Line}: {nameError}");
            }
        }

        if (!hasNumbers)
        {
            throw new CommandException(
                "The file has no rows of sequence,number, so nothing was changed. Check the query that wrote it."
            );
        }
    }

    /// <summary>
    /// Returns an error message if the file is damaged, and otherwise null. No sequence may resume from a damaged file.
    /// An unreadable or missing row could hold the highest number of any sequence, which would then be issued again.
    /// </summary>
    public string? FindDamage(ResumePlan plan)
    {
        if (_damagedCount > 0)
        {
            return $"Nothing was changed, because {_damagedCount:N0} of the rows cannot be read. Export the numbers "
                + "again as CSV rows of sequence,number.";
        }

        return
            _lastRow is { HasLineBreak: false, Line: var line }
            && plan.Sequences.Exists(sequence => sequence.LastRejectedLine == line)
            ? $"Line {line} has an invalid number and no line break, so the file seems cut off. Nothing was changed. "
                + "Export the numbers again, with a final line break."
            : null;
    }
}
