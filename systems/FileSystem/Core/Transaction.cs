namespace Ordo.Systems.FileSystem.Core;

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
/// <param name="RequestId">
/// Lets the client's server match the transaction to the waiting client. It is 0 for an imported transaction.
/// </param>
internal sealed record Transaction(Zxid Zxid, FileCommand Command, long RequestId)
{
    /// <summary>Returns the transaction's line in a history file.</summary>
    public override string ToString() => $"{Command} {Zxid.Epoch} {Zxid.Counter}";
}
