using Ordo.Primitives;
using static Ordo.Storage.Tests.SnapshotTestHelpers;

namespace Ordo.Storage.Tests;

/// <summary>Interrupts saving and receiving at every disk operation, restarts, and tries again.</summary>
[Tier(TestTier.Integration)]
public sealed class SnapshotDiskFaultTests
{
    public enum Fault
    {
        Crash,
        FailedWrite,
        FailedFlush,
    }

    public static TheoryData<Fault> Faults() => [.. Enum.GetValues<Fault>()];

    [Theory]
    [MemberData(nameof(Faults))]
    public void Interrupted_save_leaves_the_old_or_the_new_snapshot_intact(Fault fault) =>
        InterruptEachOperation(fault, [NewState], store => Save(store, 2, NewState));

    [Theory]
    [MemberData(nameof(Faults))]
    public void Interrupted_transfer_leaves_the_old_or_the_new_snapshot_intact(Fault fault)
    {
        byte[][] files = [NewState, OldState, WalTestHelpers.CreatePayload(3, 2 * ChunkBytes)];
        InterruptEachOperation(fault, files, store => Receive(store, 2, files));
    }

    private static void InterruptEachOperation(Fault fault, byte[][] newFiles, Action<SnapshotStore> replace) =>
        SeededTestRunner.RunForEachSeed(15, 15, random =>
        {
            var succeeded = false;
            for (var after = 0; !succeeded; after++)
            {
                var disk = new MemoryDisk();
                var store = OpenStore(disk);
                Save(store, 1, OldState);
                Inject(disk, fault, after, random);
                var failure = Record.Exception(() => replace(store));
                Assert.True(failure is null or IOException, failure?.ToString());
                succeeded = failure is null;

                // Without a power loss, data whose flush has failed remains readable.
                disk.SimulateProcessKill();
                if (random.NextBool(0.5))
                {
                    disk.SimulatePowerLoss(random);
                }

                store = OpenStore(disk);
                if (store.Latest!.LastIncludedIndex == 1)
                {
                    Assert.False(succeeded);
                    Assert.Equal(OldState, ReadState(store));
                    replace(store);
                }

                disk.SimulatePowerLoss(random);
                OpenStore(disk);
                AssertHoldsOnly(disk, newFiles);
            }
        });

    private static void Inject(MemoryDisk disk, Fault fault, int after, SeededRandom random)
    {
        switch (fault)
        {
            case Fault.Crash:
                disk.InjectFailureUntilRestart(after);
                break;
            case Fault.FailedWrite:
                disk.InjectWriteFailure(after, partialBytes: random.Next(ChunkBytes));
                break;
            case Fault.FailedFlush:
                disk.InjectFlushFailure(after, random);
                break;
        }
    }
}
