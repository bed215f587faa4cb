using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>Checks that the contents of a snapshot either load or fail with a documented exception.</summary>
internal sealed class SnapshotTarget() : FuzzTarget("snapshot")
{
    /// <summary>The chunks are small, so that many records span two of them.</summary>
    private const int ChunkBytes = 100;

    public static OrdoState Reload(OrdoState state) => Load(Save(state));

    public override bool Run(byte[] input)
    {
        OrdoState state;
        try
        {
            state = Load(input);
        }
        catch (Exception failure) when (failure is StateCorruptException or SnapshotFormatException)
        {
            return false;
        }

        Check(Reload(state).Hash == state.Hash, "The state changed in a round trip.");
        return true;
    }

    public override IEnumerable<byte[]> CreateSeeds() => SampleLog.CreateAll().Select(log => Save(log.State));

    private static byte[] Save(OrdoState state)
    {
        var writer = new ByteWriter();
        state.CreateSnapshot().VerifyAndWriteInChunks(writer.WriteBytes);
        return writer.ToArray();
    }

    private static OrdoState Load(byte[] snapshot)
    {
        var loader = new StateSnapshotLoader(CounterModule.Modules);
        foreach (var chunk in snapshot.Chunk(ChunkBytes))
        {
            loader.LoadChunk(chunk);
        }

        return loader.VerifyCompleteAndGetState();
    }
}
