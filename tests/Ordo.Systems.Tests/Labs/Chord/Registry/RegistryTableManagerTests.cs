using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Systems.Labs.Chord.Core.Registry;
using Ordo.Systems.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Registry;

/// <summary>
/// Tests the registry's stored table of nodes after disk failures, crashes and a closed output stream.
/// </summary>
public sealed class RegistryTableManagerTests
{
    private static readonly HostAndPort NodeAddress = new("127.0.0.1", 5001);

    private readonly MemoryDisk _memoryDisk = new();

    [Fact]
    public void Crash_during_an_update_leaves_the_old_or_the_new_table()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        for (var run = 0; run < 300; run++)
        {
            var disk = new MemoryDisk();
            var manager = CreateManager(disk);
            manager.RegisterNode(NodeAddress);
            manager.RegisterNode(NodeAddress);
            disk.InjectFailureUntilRestart(run % 12);
            var acknowledged = ModifyUntilDiskFails(manager, run);
            disk.SimulatePowerLoss(random);
            var recovered = new RegistryTableFile(disk).Load();
            Assert.True(recovered is not null, $"seed {seed}, run {run}");
            Assert.True(
                recovered.Version >= acknowledged.Version && recovered.Version <= acknowledged.Version + 1,
                $"seed {seed}, run {run}"
            );
            Assert.True(
                recovered.Version > acknowledged.Version || recovered.Nodes.SequenceEqual(acknowledged.Nodes),
                $"seed {seed}, run {run}"
            );
        }
    }

    [Fact]
    public void Full_disk_leaves_the_table_and_the_next_ID_unchanged()
    {
        var manager = CreateManager(_memoryDisk);
        Assert.Equal(24, manager.RegisterNode(NodeAddress)!.Id);
        _memoryDisk.CapacityBytes = 0;
        Assert.Throws<DiskFullException>(() => manager.RegisterNode(NodeAddress));
        Assert.Throws<DiskFullException>(() => manager.RemoveNode(24));
        Assert.Equal([24], manager.Table.Nodes.Select(node => node.Id));
        _memoryDisk.CapacityBytes = long.MaxValue;
        Assert.Equal(26, manager.RegisterNode(NodeAddress)!.Id);
        Assert.True(manager.RemoveNode(24));
        Assert.Equal([26], new RegistryTableFile(_memoryDisk).Load()!.Nodes.Select(node => node.Id));
    }

    [Fact]
    public void Remove_ignores_a_node_whose_ID_was_reassigned()
    {
        var manager = CreateManager(_memoryDisk, bits: 1);
        var first = manager.RegisterNode(NodeAddress)!;
        Assert.True(manager.RemoveNode(first));
        Assert.False(manager.RemoveNode(first));
        manager.RegisterNode(NodeAddress);
        manager.RegisterNode(NodeAddress);
        Assert.Null(manager.RegisterNode(NodeAddress));
        Assert.NotNull(manager.Table.Find(first.Id));
        Assert.False(manager.RemoveNode(first));
    }

    private static RegistryTableManager CreateManager(MemoryDisk disk, int bits = 5) =>
        new(RegistryTable.CreateEmpty(bits), new RegistryTableFile(disk), _ => { });

    /// <summary>Registers and deregisters nodes until the disk fails.</summary>
    private static RegistryTable ModifyUntilDiskFails(RegistryTableManager manager, int run)
    {
        try
        {
            if (run % 2 == 0)
            {
                manager.RemoveNode(24);
            }

            manager.RegisterNode(NodeAddress);
            manager.RegisterNode(NodeAddress);
            manager.RegisterNode(NodeAddress);
        }
        catch (IOException)
        {
            // Changes acknowledged before the failure must remain in the table.
        }

        return manager.Table;
    }
}
