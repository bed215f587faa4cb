using Ordo.Client;
using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Cli.Backups;

/// <summary>Reads the last numbers and voids of a state that no member serves.</summary>
internal static class StateExport
{
    private const int EntriesPerPage = 10_000;

    public static List<ExportedSequence> Read(OrdoState state)
    {
        var existing = state.Sequences.EnumerateAfter("").Select(row => Read(state, row));
        var deleted =
            from name in state.Sequences.EnumerateDeletedNames()
            let lastId = state.Sequences.FindLastIdOfDeleted(name)
            where lastId > 0
            select new ExportedSequence(
                name,
                new ExportedSettings(
                    Start: 1,
                    Step: 1,
                    TimeSpan.FromMilliseconds(IdempotencyKeyRules.DefaultRetentionMs)
                ),
                [$"{lastId}"]
            );
        return [.. existing, .. deleted];
    }

    private static ExportedSequence Read(OrdoState state, SequenceState row)
    {
        var sequence = SequenceMapper.AddDetails(SequenceMapper.ToSequence(row), state).ToModel();
        var counters = state
            .Registers.EnumerateCounters(row.Name)
            .Select(counter => RegisterMapper.ToPeriod(counter).ToModel());
        return ExportedSequence.From(
            sequence,
            [.. counters],
            sequence.Format is null ? [] : ReadVoids(state, row.Name)
        );
    }

    private static IEnumerable<RegisterEntry> ReadVoids(OrdoState state, string name)
    {
        var query = new RegisterQuery { IsVoid = true };
        RegisterPage? page = null;
        while (page is not { IsLastPage: true })
        {
            page = state
                .Registers.ReadPage(name, query, page?.NextCursor ?? default, state.Position, EntriesPerPage)
                .Page!;
            foreach (var number in page.Numbers)
            {
                yield return RegisterMapper.ToEntry(number).ToModel();
            }
        }
    }
}
