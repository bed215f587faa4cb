namespace Ordo.Classics.Core.Sequencer;

/// <summary>
/// The kind of a message. The kind is not transmitted, because the receiver can infer it from the port and the
/// direction of the message.
/// </summary>
internal enum SequencerMessageKind
{
    /// <summary>A client asks the sequencer for an ID.</summary>
    Request,

    /// <summary>The sequencer returns an ID to a client.</summary>
    Response,

    /// <summary>The sequencer sends an ID to a server.</summary>
    Broadcast,

    /// <summary>A server has delivered this ID, and therefore all lower ones.</summary>
    Acknowledgment,

    /// <summary>A server has closed the connection that carried this ID without acknowledging it.</summary>
    ClosedWithoutAck,
}

/// <summary>A message between a client, the sequencer and a server.</summary>
internal readonly record struct SequencerMessage(SequencerMessageKind Kind, long Id)
{
    public static SequencerMessage Request => new(SequencerMessageKind.Request, 0);

    public static SequencerMessage Response(long id) => new(SequencerMessageKind.Response, id);

    public static SequencerMessage Broadcast(long id) => new(SequencerMessageKind.Broadcast, id);

    public static SequencerMessage Acknowledgment(long id) => new(SequencerMessageKind.Acknowledgment, id);

    public static SequencerMessage ClosedWithoutAck(long id) => new(SequencerMessageKind.ClosedWithoutAck, id);

    public override string ToString() => Kind == SequencerMessageKind.Request ? $"{Kind}" : $"{Kind} {Id}";
}
