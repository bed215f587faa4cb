using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>Makes some reads of a store fail while <see cref="SimulatedHost.FailsHistoryReads"/> is set.</summary>
internal sealed class FailingHistoryStore(IHistoryStore store, SimulationWorld world, SimulatedHost host)
    : IHistoryStore
{
    /// <summary>Lookups of stored keys fail most often, because only they can cause a second number.</summary>
    private const double StoredKeyFailureChance = 0.7;

    private const double OtherFailureChance = 0.01;

    private readonly SeededRandom _random = world.CreateNamedRandom($"history {world.EventQueue.ExecutedEventCount}");

    public HistoryItem? Find(HistoryTable table, HistoryKey key)
    {
        var item = store.Find(table, key);
        var isStoredKey = item is not null && table is HistoryTable.PermanentKeys or HistoryTable.ExpiringKeys;
        FailSometimes(isStoredKey ? StoredKeyFailureChance : OtherFailureChance);
        world.Counters.KeysFoundOnDisk += isStoredKey ? 1 : 0;
        return item;
    }

    public IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending)
    {
        foreach (var item in store.Scan(table, start, isDescending))
        {
            FailSometimes(OtherFailureChance);
            world.Counters.MessagesReadFromDisk += table == HistoryTable.Messages ? 1 : 0;
            yield return item;
        }
    }

    public IEnumerable<HistoryItem> ReadAll(HistoryTable table) => store.ReadAll(table);

    public IReadOnlyList<SnapshotFile> Save(HistoryUpdate update, SnapshotStore snapshots, CancellationToken stop) =>
        store.Save(update, snapshots, stop);

    public void SetRetention(HistoryRetention retention, HistoryCounts counts) => store.SetRetention(retention, counts);

    public bool ReclaimSpace(bool isUrgent) => store.ReclaimSpace(isUrgent);

    public void RequestPurge() => store.RequestPurge();

    public void Dispose() => store.Dispose();

    private void FailSometimes(double chance)
    {
        if (host.FailsHistoryReads && _random.NextBool(chance))
        {
            world.Counters.HistoryReadsFailed++;
            world.Trace.WriteLine($"M{host.MemberId} fails to read its history");
            throw new HistoryReadException("Injected fault: a read of the history failed.");
        }
    }
}
