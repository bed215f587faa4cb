using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Where the state stands: the position and time of the last command applied, and the chain over all results so far.
/// </summary>
internal readonly record struct ApplyProgressRow(ulong LastAppliedPosition, long ClusterTimeMs, ulong ResultChainHash)
    : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RecordKind.ApplyProgress);
        writer.WriteUInt64(LastAppliedPosition);
        writer.WriteUInt64((ulong)ClusterTimeMs);
        writer.WriteUInt64(ResultChainHash);
    }

    public static ApplyProgressRow Read(ref ByteReader reader)
    {
        var row = new ApplyProgressRow(reader.ReadUInt64(), (long)reader.ReadUInt64(), reader.ReadUInt64());
        if (row.ClusterTimeMs is < 0 or > CommandCodec.MaxUnixTimeMs)
        {
            reader.MarkFailed();
        }

        return row;
    }
}

/// <summary>The context in which a command is executed.</summary>
/// <param name="LogPosition">The command's position among all applied commands.</param>
/// <param name="ClusterTimeMs">The cluster time, in Unix milliseconds.</param>
/// <param name="User">The command's user. It is null for the system, and in a cluster without users.</param>
internal readonly record struct CommandContext(ulong LogPosition, long ClusterTimeMs, AccessUser? User = null)
{
    /// <summary>The owner of the records that the command creates, or 0 if they have none.</summary>
    public ulong OwnerUserId => User?.Id ?? 0;

    /// <summary>Returns whether the command may create or reconfigure the sequence or topic with this name.</summary>
    public bool HasAdminPermissionOn(string name) => User is null || User.HasPermission(Permission.Admin, name);
}
