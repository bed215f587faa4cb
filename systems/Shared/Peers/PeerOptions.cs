namespace Ordo.Systems.Shared.Peers;

/// <summary>What a system supplies to connect one of its nodes to the others.</summary>
/// <param name="ProtocolName">Names the protocol, and any settings on which both ends must agree, in ASCII.</param>
/// <param name="OwnNumber">The number of this node.</param>
/// <param name="Encode">Converts a message to bytes.</param>
/// <param name="Decode">Converts bytes to a message, or throws a <see cref="FormatException"/>.</param>
/// <param name="ReportError">Prints why a peer or a message was rejected.</param>
/// <param name="ForeignPeerAdvice">The remedy to print if the other end is not an Ordo server.</param>
internal sealed record PeerOptions<TMessage>(
    string ProtocolName,
    int OwnNumber,
    Func<TMessage, byte[]> Encode,
    Func<byte[], TMessage> Decode,
    Action<string> ReportError,
    string ForeignPeerAdvice
);
