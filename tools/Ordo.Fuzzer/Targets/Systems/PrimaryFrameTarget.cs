using Ordo.Systems.PrimarySequencer;
using Ordo.Systems.PrimarySequencer.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads the body of a frame as a server of Primary does on its peer port.</summary>
internal sealed class PrimaryFrameTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            Encode(new Prepare(1)),
            Encode(new InsertIntoQueueMessage(1, 7)),
            Encode(new UpdateIdMessage(1, 5, 2, [7, 8], IsCommitted: true)),
            Encode(new StatusResponse(1, HasStoredState: true, HasPrimary: false, 2, 3)),
            Encode(new JoinEpochMessage(new MulticastEpoch(1, 2), IsResponse: false)),
            Encode(new MulticastRequestAck(new MulticastEpoch(1, 2), 3, 4, 5, 1)),
        ];

    protected override bool Execute(byte[] input)
    {
        if (Decode(input) is not { } message)
        {
            return false;
        }

        var frame = Encode(message);
        Check(Decode(frame) is { } copy && Encode(copy).SequenceEqual(frame), "The message changed in a round trip.");
        return true;
    }

    private static byte[] Encode(Message message) => PeerMessageCodec.Encode(message);

    private static Message? Decode(byte[] frame)
    {
        try
        {
            return PeerMessageCodec.Decode(frame, serverCount: 3);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
