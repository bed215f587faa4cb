using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Whose quota a command has exceeded.</summary>
public enum QuotaScope
{
    /// <summary>The quota of the whole cluster.</summary>
    Cluster,

    /// <summary>
    /// The quota of the user who sent the command. A user's quota is a percentage of the cluster's quota.
    /// </summary>
    User,
}

/// <summary>The payload of <see cref="CommandStatus.QuotaExceeded"/>.</summary>
public sealed record ExceededQuota(QuotaResource Resource, QuotaScope Scope) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 1, Read);

    /// <summary>
    /// Creates the result that rejects the command. The result is marked as transient, because a retry can succeed once
    /// space is freed.
    /// </summary>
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
