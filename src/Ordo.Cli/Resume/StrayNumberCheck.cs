using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Server.Features;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Resume;

/// <summary>Stops a resume that would repeat a stray number, which is one outside the column of the numbers.</summary>
/// <remarks>This holds whatever the layout is, and whichever column the reader or the user has chosen.</remarks>
internal sealed class StrayNumberCheck(IReadOnlyDictionary<string, NumberShape> shapes)
{
    private const int MaxCounters = 1_000_000;

    private readonly Dictionary<(string Sequence, string Counter), (ulong Id, UsedNumber Row)> _highestStray = [];

    public void Add(UsedNumber row)
    {
        if (Split(row) is var (counter, id) && (!_highestStray.TryGetValue(counter, out var known) || id > known.Id))
        {
            _highestStray[counter] = (id, row);
        }

        if (_highestStray.Count > MaxCounters)
        {
            throw new NumberFileException("Too many values of other columns look like numbers. Remove those columns.");
        }
    }

    /// <summary>Returns the highest stray number of each counter, unless that counter continues after it.</summary>
    /// <param name="planned">The numbers after which the counters continue.</param>
    public IEnumerable<UsedNumber> FindUncovered(IEnumerable<UsedNumber> planned)
    {
        var ids = planned
            .Select(Split)
            .Where(item => item is not null)
            .ToLookup(item => item!.Value.Key, item => item!.Value.Id);

        // If a generic format matches with a series that no row uses, the text is some other code.
        return from stray in _highestStray
            where
                ids.Contains(stray.Key) ? stray.Value.Id > ids[stray.Key].Max() : !shapes[stray.Key.Sequence].IsGeneric
            select stray.Value.Row;
    }

    /// <exception cref="CommandException">The plan would let a sequence issue a stray number again.</exception>
    public async Task VerifyAsync(OrdoClient client, ResumePlan plan)
    {
        var sequences = plan
            .Sequences.Where(item => item.Errors.Count == 0 && (plan.Options.All || !item.IsOmitted))
            .ToDictionary(item => item.Name);
        var planned =
            from sequence in sequences.Values
            from counter in sequence.Counters
            select new UsedNumber(sequence.Name, counter.Highest);
        foreach (var row in FindUncovered(planned))
        {
            if (sequences.TryGetValue(row.Sequence, out var sequence) && await CanRepeatAsync(client, sequence, row))
            {
                throw new CommandException(
                    $"{row.Location} has {row.Number} outside the column of the numbers, and '{row.Sequence}' could "
                        + "issue it again. Nothing was changed. If it is in use, add a row that has it in that column. "
                        + "Otherwise, remove it from the file."
                );
            }
        }
    }

    /// <summary>Only the cluster knows which dates share a counter, and which numbers the backup has.</summary>
    private static async Task<bool> CanRepeatAsync(OrdoClient client, PlannedSequence sequence, UsedNumber row)
    {
        if (sequence.IsDeleted)
        {
            return false;
        }

        var request = new Proto.PreviewResumeRequest
        {
            Name = sequence.Name,
            Definition = sequence.Definition?.ToRequest(sequence.Name, fence: null),
            Used = new() { Numbers = { row.Number } },
        };
        var preview = await client.ReadInvoker.InvokeReadAsync(
            static (member, message, call) => member.Sequences.PreviewResumeAsync(message, call),
            request,
            CancellationToken.None
        );

        // The cluster rejects another spelling, which can still mean a number in use.
        return preview.Counters is not [var stray] || sequence.WouldIssue(stray);
    }

    private ((string Sequence, string Counter) Key, ulong Id)? Split(UsedNumber row) =>
        row.Number is not null && shapes.GetValueOrDefault(row.Sequence)?.Split(row.Number) is var (surroundings, id)
            ? ((row.Sequence, surroundings.ToUpperInvariant()), id)
            : null;
}
