using Ordo.Classics.Sequencer;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Reads the input as an ID and as an acknowledgment of the Sequencer system.</summary>
internal sealed class SequencerTarget : FuzzTarget
{
    private const long SentId = 9;

    public override IEnumerable<byte[]> CreateSeeds() => FuzzInput.FromTexts("91011", " 9223372036854775807\n");

    protected override bool Execute(byte[] input)
    {
        Check(!SequencerWireFormat.FormatForDisplay(input).Any(char.IsControl), "A control character is printed.");
        Check(
            SequencerWireFormat.ParseAcknowledgment(input, SentId) is null or >= SentId,
            "An earlier ID is acknowledged."
        );
        if (SequencerWireFormat.ParseId(input) is not { } id)
        {
            return false;
        }

        var acknowledged = SequencerWireFormat.ParseAcknowledgment(SequencerWireFormat.EncodeId(id), id);
        Check(id > 0 && acknowledged == id, $"The ID {id} cannot be acknowledged.");
        return true;
    }
}
