using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A change of one user. It is rejected unless a cluster admin exists afterward.</summary>
public abstract record UserCommand(string UserName) : Command
{
    internal static bool HasKind(byte kind) =>
        kind == CreateUserCommand.Definition.Kind
        || kind == UpdateUserCommand.Definition.Kind
        || kind == UpdateUserCommand.ConditionalDefinition.Kind
        || kind == DeleteUserCommand.Definition.Kind;

    /// <summary>
    /// Returns an error message for an empty list of rules or a quota of 0, and otherwise null. The encoded command
    /// uses these two values to mean "not specified", so they would be silently ignored.
    /// </summary>
    private protected static string? ValidateNotEmpty(IReadOnlyList<AccessRule>? rules, int? quotaPercent) =>
        (rules, quotaPercent) switch
        {
            ([], _) => "The request does not list any permission for the user. Grant read, write or admin on "
                + "at least one prefix of sequence, topic and lock names, or on a path in the tree.",
            (_, 0) => "A user's quota must be 1 to 100 percent, not 0.",
            _ => null,
        };
}

/// <summary>Creates a user, or confirms that it exists with these settings.</summary>
/// <remarks>The payload of a success is <see cref="CreatedUser"/>.</remarks>
/// <param name="TokenHash">
/// The hash of the user's static token. It is empty for a user who has no static token, such as one who uses only
/// certificates.
/// </param>
/// <param name="QuotaPercent">From 1 to 100. The default is 100.</param>
public sealed record CreateUserCommand(
    string UserName,
    ReadOnlyMemory<byte> TokenHash,
    IReadOnlyList<AccessRule> Rules,
    int? QuotaPercent = null
) : UserCommand(UserName)
{
    internal static CommandDefinition<CreateUserCommand> Definition { get; } = new(kind: 64, Permission.Admin, Read);

    internal AccessUser User => new(UserName, TokenHash, Rules) { QuotaPercent = QuotaPercent ?? 0 };

    public override string? Validate() => User.Validate() ?? ValidateNotEmpty(Rules, QuotaPercent);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => User.WriteTo(writer);

    private static CreateUserCommand Read(string targetName, ref ByteReader reader)
    {
        var user = AccessUser.Read(ref reader);
        int? quotaPercent = user.QuotaPercent == 0 ? null : user.QuotaPercent;
        return new(user.Name, user.TokenHash, user.Rules, quotaPercent);
    }
}

/// <summary>Changes an existing user. An omitted argument keeps the current value.</summary>
public sealed record UpdateUserCommand(
    string UserName,
    ReadOnlyMemory<byte> TokenHash = default,
    IReadOnlyList<AccessRule>? Rules = null,
    int? QuotaPercent = null
) : UserCommand(UserName)
{
    internal static CommandDefinition<UpdateUserCommand> Definition { get; } = new(kind: 65, Permission.Admin, Read);

    internal static CommandDefinition<UpdateUserCommand> ConditionalDefinition { get; } =
        new(kind: 68, Permission.Admin, ReadConditional) { RequiredFeatureLevel = FeatureLevel.Second };

    /// <summary>The rules that the user must have now, in any order. If this is null, there is no condition.</summary>
    public IReadOnlyList<AccessRule>? ExpectedRules { get; init; }

    /// <summary>
    /// Whether the user's earlier tokens stay valid. If this is null, a command that sets a token revokes the earlier
    /// ones, and any other command keeps them.
    /// </summary>
    public bool? KeepsOldTokens { get; init; }

    /// <summary>The binding to add, or null.</summary>
    public IdentityBinding? Bind { get; init; }

    /// <summary>The binding to remove, or null. The user must have it.</summary>
    public IdentityBinding? Unbind { get; init; }

    private AccessUser Fields => new(UserName, TokenHash, Rules ?? []) { QuotaPercent = QuotaPercent ?? 0 };

    private AccessUser? ExpectedFields => ExpectedRules is null ? null : new(UserName, default, ExpectedRules);

    public override string? Validate() =>
        Fields.Validate()
        ?? ValidateNotEmpty(Rules, QuotaPercent)
        ?? Bind?.Validate()
        ?? Unbind?.Validate()
        ?? ExpectedFields?.Validate();

    internal override CommandDefinition GetDefinition() => ExpectedRules is null ? Definition : ConditionalDefinition;

    internal override void WriteFields(ByteWriter writer)
    {
        Fields.WriteTo(writer);
        writer.WriteBool(KeepsOldTokens is not null);
        if (KeepsOldTokens is { } keeps)
        {
            writer.WriteBool(keeps);
        }

        writer.WriteBool(Bind is not null);
        Bind?.WriteTo(writer);
        writer.WriteBool(Unbind is not null);
        Unbind?.WriteTo(writer);
        ExpectedFields?.WriteTo(writer);
    }

    private static UpdateUserCommand ReadConditional(string targetName, ref ByteReader reader)
    {
        var command = Read(targetName, ref reader);
        return command with { ExpectedRules = AccessUser.Read(ref reader).Rules };
    }

    private static UpdateUserCommand Read(string targetName, ref ByteReader reader)
    {
        var fields = AccessUser.Read(ref reader);
        return new(
            fields.Name,
            fields.TokenHash,
            fields.Rules.Count == 0 ? null : fields.Rules,
            fields.QuotaPercent == 0 ? null : fields.QuotaPercent
        )
        {
            KeepsOldTokens = reader.ReadBool() ? reader.ReadBool() : null,
            Bind = reader.ReadBool() ? IdentityBinding.Read(ref reader) : null,
            Unbind = reader.ReadBool() ? IdentityBinding.Read(ref reader) : null,
        };
    }
}

/// <summary>Deletes a user, closes its client sessions and revokes its certificates.</summary>
public sealed record DeleteUserCommand(string UserName) : UserCommand(UserName)
{
    internal static CommandDefinition<DeleteUserCommand> Definition { get; } =
        new(kind: 66, Permission.Admin, static (_, ref reader) => new(reader.ReadString()));

    public override string? Validate() => ResourceNameRules.Validate(UserName, subject: "user");

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(UserName);
}

/// <summary>The result of a successful <see cref="CreateUserCommand"/>.</summary>
public sealed record CreatedUser(bool AlreadyExisted) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 4, static (ref reader) => new CreatedUser(reader.ReadBool()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(AlreadyExisted);
}
