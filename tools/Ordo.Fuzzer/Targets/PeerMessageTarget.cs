using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.Simulation;

namespace Ordo.Fuzzer.Targets;

/// <summary>Checks that every message between members that can be decoded has a stable encoding.</summary>
internal sealed class PeerMessageTarget() : FuzzTarget("peer-message")
{
    public override bool Run(byte[] input)
    {
        if (PeerMessageCodec.TryRead(input) is not { } message)
        {
            return false;
        }

        var encoded = Encode(message);
        var copy = PeerMessageCodec.TryRead(encoded);
        Check(copy is not null, "The encoded message cannot be decoded.");
        Check(Encode(copy).SequenceEqual(encoded), "The message changed in a round trip.");
        return true;
    }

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
