using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Whose quota a command has exceeded.</summary>
public enum QuotaScope
{
    /// <summary>The quota of the whole cluster.</summary>
    Cluster,

    /// <summary>The percentage of the cluster's quota that the sender of the command may use.</summary>
    User,
}

/// <summary>The payload of <see cref="CommandStatus.QuotaExceeded"/>.</summary>
public sealed record ExceededQuota(QuotaResource Resource, QuotaScope Scope) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 1, Read);

    /// <summary>Returns the rejection. It is transient, because the command may fit later.</summary>
    public CommandResult ToResult() => CommandResult.Transient(CommandStatus.QuotaExceeded, this);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteByte((byte)Resource);
        writer.WriteByte((byte)Scope);
    }

    private static ExceededQuota Read(ref ByteReader reader)
    {
        var quota = new ExceededQuota((QuotaResource)reader.ReadByte(), (QuotaScope)reader.ReadByte());
        if (!Enum.IsDefined(quota.Resource) || !Enum.IsDefined(quota.Scope))
        {
            reader.MarkFailed();
        }

        return quota;
    }
}
