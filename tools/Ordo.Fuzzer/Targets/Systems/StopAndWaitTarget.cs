using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Checks that a datagram of Transfer's stop-and-wait protocol survives a round trip.</summary>
internal sealed class StopAndWaitTarget : FuzzTarget
{
    public override IEnumerable<byte[]> CreateSeeds() =>
        FuzzInput.FromTexts("s | 0 | ../a | b.txt | 0100", "d | 1 | data", "a | 1 | 0512", "a | 1000000000000000000");

    protected override bool Execute(byte[] input)
    {
        Span<byte> buffer = new byte[input.Length + StopAndWaitCodec.MaxStartMessageSize];
        if (StopAndWaitCodec.TryReadStartMessage(input, out var start))
        {
            var encoded = buffer[..StopAndWaitCodec.WriteStartMessage(buffer, start)];
            Check(
                StopAndWaitCodec.TryReadStartMessage(encoded, out var copy) && copy == start,
                "The start message changed."
            );
            if (FileNameValidator.TryExtractValidFileName(start.FileName, out var name, out _, allowHidden: true))
            {
                TransferRecordTarget.CheckInsideDirectory(name);
            }

            return true;
        }

        if (StopAndWaitCodec.TryReadData(input, out var sequence, out _))
        {
            var encoded = buffer[..StopAndWaitCodec.WriteDataHeader(buffer, sequence)];
            Check(
                StopAndWaitCodec.TryReadData(encoded, out var copy, out _) && copy == sequence,
                "The data header changed."
            );
            return true;
        }

        if (StopAndWaitCodec.TryReadAck(input, out var ack))
        {
            var encoded = buffer[..StopAndWaitCodec.WriteDataAck(buffer, ack.NextSequenceNumber)];
            Check(
                StopAndWaitCodec.TryReadAck(encoded, out var copy) && copy.NextSequenceNumber == ack.NextSequenceNumber,
                "The acknowledgment changed."
            );
            return true;
        }

        return false;
    }
}
