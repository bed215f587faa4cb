using System.IO.Compression;

namespace Ordo.StateMachine.Tests;

/// <summary>Replays logs that version 1.0.0-rc.1 has applied, and compares the state after every entry.</summary>
/// <remarks>
/// If this test fails, a member would diverge during a rolling upgrade. Make the change depend on the feature level,
/// and never record the file again. Its commands come from the simulator and from <see cref="RandomWorkload"/>.
/// </remarks>
public sealed class RecordedLogTests
{
    private const string RecordedLogs = "tests/Ordo.Core.Tests/StateMachine/RecordedLogs/1.0.0-rc.1.br";

    /// <summary>In the file, each of these is followed by a length, a payload and the digest of the state.</summary>
    private enum RecordKind : byte
    {
        NewCluster,
        Command,
        ConfigurationChange,
        Restore,
    }

    [Fact]
    public void First_feature_level_keeps_the_results_records_and_charges_of_its_release()
    {
        var state = new OrdoState();
        var successfulKinds = new HashSet<byte>();
        foreach (var (index, (kind, payload, digest)) in ReadRecords().Index())
        {
            object description = kind;
            switch (kind)
            {
                case RecordKind.NewCluster:
                    state = new OrdoState(OrdoModules.Default, FeatureLevel.Initial);
                    break;
                case RecordKind.ConfigurationChange:
                    state.ApplyClusterConfiguration(payload);
                    break;
                case RecordKind.Restore:
                    state.PrepareForRestoredCluster(payload, state.ClusterTimeMs);
                    break;
                case RecordKind.Command:
                    Assert.True(EncodedCommand.TryRead(payload, state.Modules, out _, out var command));
                    description = command.IsBatch ? "a batch" : command.ToCommand();
                    if (state.Apply(payload).Result.Status == CommandStatus.Ok)
                    {
                        successfulKinds.Add(command.Definition.Kind);
                    }

                    break;
            }

            if (ComputeDigest(state) != digest)
            {
                Assert.Fail($"The state differs after record {index}, which is {description}.");
            }
        }

        // The released version never proposed to raise the level, because it had only one.
        var kinds = state
            .Modules.Commands.Where(command => command.RequiredFeatureLevel == FeatureLevel.Initial)
            .Where(command => command != RaiseFeatureLevelCommand.Definition)
            .Select(command => command.Kind);
        Assert.Empty(kinds.Except(successfulKinds));
    }

    /// <summary>The chain hash covers the results and records. The charges are not part of any hash.</summary>
    private static ushort ComputeDigest(OrdoState state) =>
        (ushort)((long)state.Hash.ResultChainHash + state.Quotas.Memory.UsedBytes + (31 * state.Quotas.Disk.UsedBytes));

    private static IEnumerable<(RecordKind Kind, byte[] Payload, ushort Digest)> ReadRecords()
    {
        using var file = File.OpenRead(Repository.GetFullPath(RecordedLogs));
        using var reader = new BinaryReader(new BufferedStream(new BrotliStream(file, CompressionMode.Decompress)));
        while (reader.BaseStream.ReadByte() is >= 0 and var kind)
        {
            yield return ((RecordKind)kind, reader.ReadBytes(reader.Read7BitEncodedInt()), reader.ReadUInt16());
        }
    }
}
