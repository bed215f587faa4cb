namespace Ordo.Classics.Core.Files;

/// <summary>
/// A transaction ID. Each leader has its own epoch (like a Raft term), and numbers the transactions of that epoch from
/// 0.
/// </summary>
internal readonly record struct Zxid(long Epoch, long Counter)
{
    public static bool operator >(Zxid left, Zxid right) =>
        left.Epoch != right.Epoch ? left.Epoch > right.Epoch : left.Counter > right.Counter;

    public static bool operator <(Zxid left, Zxid right) => right > left;

    public override string ToString() => $"({Epoch},{Counter})";
}

/// <summary>A change with its position in the total order.</summary>
/// <param name="Zxid">The position.</param>
/// <param name="Command">The change.</param>
/// <param name="OriginServerNumber">
/// The server that the client is connected to, or <see cref="ReplayedOriginSentinel"/>.
/// </param>
/// <param name="RequestId">Lets the client's server match the transaction to the waiting client.</param>
internal sealed record Transaction(Zxid Zxid, FileCommand Command, int OriginServerNumber, long RequestId)
{
    /// <summary>
    /// The value of <see cref="OriginServerNumber"/> for a transaction that is copied from the leader's history or from
    /// a history file, instead of being newly proposed.
    /// </summary>
    public const int ReplayedOriginSentinel = -1;

    /// <summary>Returns the transaction's line in a history file.</summary>
    public override string ToString() => $"{Command} {Zxid.Epoch} {Zxid.Counter}";
}
