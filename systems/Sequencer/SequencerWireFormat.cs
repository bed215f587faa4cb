using System.Buffers.Binary;
using Ordo.Systems.Sequencer.Core;
using Ordo.Systems.Shared.Peers;

namespace Ordo.Systems.Sequencer;

/// <summary>The frames between the sequencer and a server. Each has a kind, a first ID and a last ID.</summary>
internal static class SequencerWireFormat
{
    private const int FrameBytes = LastIdOffset + sizeof(long);

    /// <summary>The limit keeps arithmetic on received IDs from overflowing.</summary>
    private const long MaxId = long.MaxValue / 2;
    private const int FirstIdOffset = 1;
    private const int LastIdOffset = FirstIdOffset + sizeof(long);

    public static PeerOptions<SequencerMessage> CreatePeerOptions(int ownNumber, Action<string> print, string advice) =>
        new(
            ProtocolName: "sequencer",
            ownNumber,
            Encode,
            frame => Decode(frame) ?? throw new FormatException("Its length, kind or range of IDs is invalid."),
            ReportError: print,
            ForeignPeerAdvice: advice
        );

    public static byte[] Encode(SequencerMessage message)
    {
        var frame = new byte[FrameBytes];
        frame[0] = (byte)message.Kind;
        BinaryPrimitives.WriteInt64BigEndian(frame.AsSpan(FirstIdOffset), message.FirstId);
        BinaryPrimitives.WriteInt64BigEndian(frame.AsSpan(LastIdOffset), message.LastId);
        return frame;
    }

    /// <returns>The message, or null if the frame is invalid.</returns>
    public static SequencerMessage? Decode(ReadOnlySpan<byte> frame)
    {
        if (frame.Length != FrameBytes)
        {
            return null;
        }

        var kind = (SequencerMessageKind)frame[0];
        var firstId = BinaryPrimitives.ReadInt64BigEndian(frame[FirstIdOffset..]);
        var lastId = BinaryPrimitives.ReadInt64BigEndian(frame[LastIdOffset..]);
        var isPeerMessage =
            kind is SequencerMessageKind.Query or SequencerMessageKind.Broadcast or SequencerMessageKind.Acknowledgment;
        var isRange = firstId >= 0 && firstId <= lastId && lastId <= MaxId;
        return isPeerMessage && isRange && lastId - firstId < ServerProgress.MaxInFlightIds
            ? new SequencerMessage(kind, firstId, lastId)
            : null;
    }
}
