using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Creates a user or replaces the user's permission rules. An empty list of rules revokes the user. At least one admin
/// must remain.
/// </summary>
/// <remarks>The payload of a success is <see cref="ChangedUser"/>.</remarks>
/// <param name="TokenHash">The hash of a new token, or empty to keep the current token.</param>
/// <param name="OnlyIfNoUsers">
/// Whether the command does nothing once the cluster has a user. Every member of a new cluster proposes the first
/// admin, and only the first proposal takes effect.
/// </param>
public sealed record SetAccessCommand(
    string UserName,
    ReadOnlyMemory<byte> TokenHash,
    IReadOnlyList<AccessRule> Rules,
    bool OnlyIfNoUsers = false
) : Command
{
    /// <summary>
    /// The new <see cref="AccessUser.QuotaPercent"/>, from 1 to 100, or 0 to keep the current percentage.
    /// </summary>
    public int QuotaPercent { get; init; }

    internal static CommandDefinition<SetAccessCommand> Definition { get; } = new(kind: 64, Permission.Admin, Read);

    internal AccessUser RequestedUser => new(UserName, TokenHash, Rules) { QuotaPercent = QuotaPercent };

    public override string? Validate() => RequestedUser.Validate();

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        RequestedUser.WriteTo(writer);
        writer.WriteBool(OnlyIfNoUsers);
    }

    private static SetAccessCommand Read(string targetName, ref ByteReader reader)
    {
        var user = AccessUser.Read(ref reader);
        return new SetAccessCommand(user.Name, user.TokenHash, user.Rules, reader.ReadBool())
        {
            QuotaPercent = user.QuotaPercent,
        };
    }
}

/// <summary>The result of a successful <see cref="SetAccessCommand"/>.</summary>
/// <param name="AlreadyExisted">
/// Whether the user existed before. With <see cref="SetAccessCommand.OnlyIfNoUsers"/>, whether any user existed.
/// </param>
public sealed record ChangedUser(bool AlreadyExisted) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 4, static (ref reader) => new ChangedUser(reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(AlreadyExisted);
}
