using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.Simulation;

namespace Ordo.Fuzzer.Targets;

/// <summary>Checks that every message between members that can be decoded has a stable encoding.</summary>
internal sealed class PeerMessageTarget : FuzzTarget
{
    protected override bool Execute(byte[] input) =>
        CheckStableEncoding(input, bytes => PeerMessageCodec.TryRead(bytes), Encode);

    /// <summary>Records the first message of each kind in a simulated cluster.</summary>
    public override IEnumerable<byte[]> CreateSeeds()
    {
        var seeds = new Dictionary<Type, byte[]>();
        var world = new SimulationWorld(seed: 1);
        world.Observer.PeerMessageSent += (_, message, _) => seeds.TryAdd(message.GetType(), Encode(message));
        world.Run();
        return seeds.Values;
    }

    private static byte[] Encode(PeerMessage message)
    {
        var writer = new ByteWriter();
        PeerMessageCodec.Write(writer, message);
        return writer.ToArray();
    }
}
