using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Fuzzer.Targets.Files;

/// <summary>Recovers a member's storage from files that a target has written.</summary>
internal static class MemberRestart
{
    public static WalOptions Options =>
        new()
        {
            SegmentBytes = 16 * 1024,
            MaxPayloadBytes = 12 * 1024,
            DiskFullReserveBytes = 0,
        };

    /// <summary>
    /// Checks that recovery either fails with a documented exception, or passes the scrub and has the same result
    /// after another restart.
    /// </summary>
    public static bool CheckRecovery(MemoryDisk disk)
    {
        MemberStorage storage;
        try
        {
            storage = Open(disk);
        }
        catch (Exception failure)
            when (failure
                    is StorageException
                        or MemberInvariantException
                        or StateCorruptException
                        or SnapshotFormatException
            )
        {
            return false;
        }

        var expected = Describe(storage.RecoveredState);
        using (storage)
        {
            storage.ScrubNextBatch();
        }

        using var restarted = Open(disk);
        Check(Describe(restarted.RecoveredState) == expected, "The recovered state changed in a restart.");
        return true;
    }

    private static MemberStorage Open(MemoryDisk disk) =>
        MemberStorage.Open(disk, SampleCluster.Owner, Options, SimpleHistoryStore.Open, random: 1);

    private static string Describe(RecoveredState state)
    {
        var entries = state
            .RaftState.Entries.ToArray()
            .Select(entry => (entry.Index, entry.Term, entry.Kind, Convert.ToHexString(entry.Command.Span)));
        return $"{state.RaftState} {state.StateMachineState.Hash} {string.Join(' ', entries)}";
    }
}
