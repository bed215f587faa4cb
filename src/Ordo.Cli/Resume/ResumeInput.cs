using Ordo.Cli.Files;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Resume;

/// <summary>Turns the value of <c>--used</c> into used numbers, and detects a damaged file.</summary>
internal sealed class ResumeInput(string path)
{
    /// <summary>States that a sequence never issued a number. As the path, it states that for the cluster.</summary>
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

    /// <summary>Returns why nothing may change, or null. Damage can hide the highest number of any sequence.</summary>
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
