namespace Ordo.Systems.Sequencer.Core;

internal enum SequencerMessageKind : byte
{
    /// <summary>A client asks the sequencer for an ID.</summary>
    Request = 1,

    /// <summary>The sequencer returns an ID to a client.</summary>
    Response = 2,

    /// <summary>The sequencer asks a server for its position, which is the last ID that it has delivered.</summary>
    Query = 3,

    /// <summary>The sequencer sends consecutive IDs to a server.</summary>
    Broadcast = 4,

    /// <summary>A server reports its position. It has delivered this ID and all lower ones.</summary>
    Acknowledgment = 5,
}

/// <summary>A message between a client, the sequencer and a server.</summary>
/// <remarks>Only a broadcast can carry several IDs. In other messages, the first ID equals the last.</remarks>
internal readonly record struct SequencerMessage(SequencerMessageKind Kind, long FirstId, long LastId)
{
    public static SequencerMessage Request => new(SequencerMessageKind.Request, 0, 0);

    public static SequencerMessage Query => new(SequencerMessageKind.Query, 0, 0);

    public static SequencerMessage Response(long id) => new(SequencerMessageKind.Response, id, id);

    public static SequencerMessage Broadcast(long firstId, long lastId) =>
        new(SequencerMessageKind.Broadcast, firstId, lastId);

    public static SequencerMessage Acknowledgment(long id) => new(SequencerMessageKind.Acknowledgment, id, id);
}
