using Ordo.Systems.Sequencer;
using Ordo.Systems.Sequencer.Core;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads the input as a frame between the fixed sequencer and a server.</summary>
internal sealed class SequencerTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            SequencerWireFormat.Encode(SequencerMessage.Broadcast(9, 11)),
            SequencerWireFormat.Encode(SequencerMessage.Acknowledgment(11)),
        ];

    protected override bool Execute(byte[] input)
    {
        if (SequencerWireFormat.Decode(input) is not { } message)
        {
            return false;
        }

        Check(SequencerWireFormat.Encode(message).AsSpan().SequenceEqual(input), "The frame changes in a round trip.");
        return true;
    }
}
