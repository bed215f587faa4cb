using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>What somebody may do; each right includes those before it.</summary>
public enum Right : byte
{
    /// <summary>What everybody may who is known: see the members, open a session.</summary>
    None = 0,

    /// <summary>Look at sequences and topics, and read messages.</summary>
    Read = 1,

    /// <summary>Take ids and publish messages.</summary>
    Take = 2,

    /// <summary>Create, change and remove; on everything, also change the members and the rights of others.</summary>
    Admin = 3,
}

/// <summary>A right on all sequences and topics whose names begin so; with an empty prefix on everything.</summary>
public readonly record struct AccessRule(Right Right, string Prefix);

/// <summary>Somebody who may do something.</summary>
/// <param name="Digest">
/// The SHA-256 hash of the token that proves it; empty for who shows a certificate with this name only.
/// </param>
public sealed record AccessUser(string Name, ReadOnlyMemory<byte> Digest, IReadOnlyList<AccessRule> Rules)
{
    public const int DigestBytes = 32;

    private const int MaxRules = 100;

    public bool IsAdmin => May(Right.Admin, "");

    /// <summary>Whether the right is there on a name; on what has no name, it must be there on everything.</summary>
    public bool May(Right right, string name) =>
        right == Right.None
        || Rules.Any(rule => rule.Right >= right && name.StartsWith(rule.Prefix, StringComparison.Ordinal));

    /// <summary>One line that says what is wrong, or null.</summary>
    internal string? Check() =>
        SequenceName.Check(Name, of: "user")
        ?? (
            Digest.Length is 0 or DigestBytes
                ? null
                : $"The hash of a token has {DigestBytes} bytes, not {Digest.Length}."
        )
        ?? (Rules.Count <= MaxRules ? null : $"A user has at most {MaxRules} rights, not {Rules.Count}.")
        ?? Rules
            .Select(rule =>
                rule.Right is Right.None or > Right.Admin ? "A right is read, take or admin."
                : rule.Prefix.Length == 0 ? null
                : SequenceName.Check(rule.Prefix, of: "prefix")
            )
            .FirstOrDefault(wrong => wrong is not null);

    internal void WriteTo(ByteWriter writer)
    {
        writer.Text(Name);
        writer.Blob(Digest.Span);
        writer.Var((ulong)Rules.Count);
        foreach (var rule in Rules)
        {
            writer.Byte((byte)rule.Right);
            writer.Text(rule.Prefix);
        }
    }

    internal static AccessUser Read(scoped ref ByteReader reader)
    {
        var (name, digest) = (reader.Text(), reader.Blob().ToArray());
        var rules = new AccessRule[reader.Count(MaxRules)];
        for (var place = 0; place < rules.Length && !reader.Failed; place++)
        {
            rules[place] = new AccessRule((Right)reader.Byte(), reader.Text());
        }

        var user = new AccessUser(name, digest, rules);
        if (!reader.Failed && user.Check() is not null)
        {
            reader.Fail();
        }

        return user;
    }
}

/// <summary>
/// Gives a user rights instead of those it had; none removes it. Somebody must stay who may do everything.
/// </summary>
/// <param name="Digest">Of a new token; empty keeps the one there is.</param>
/// <param name="OnlyFirst">
/// Whether it does nothing once there is a user: each member of a new cluster asks for the first admin.
/// </param>
public sealed record SetAccessCommand(
    string Name,
    ReadOnlyMemory<byte> Digest,
    IReadOnlyList<AccessRule> Rules,
    bool OnlyFirst = false
) : Command
{
    internal AccessUser User => new(Name, Digest, Rules);

    internal override CommandKind Kind => CommandKind.SetAccess;

    public override string? Check() => User.Check();

    internal override void WriteFields(ByteWriter writer)
    {
        User.WriteTo(writer);
        writer.Bool(OnlyFirst);
    }

    internal static SetAccessCommand Read(CommandKind kind, scoped ref ByteReader reader)
    {
        if (kind != CommandKind.SetAccess)
        {
            reader.Fail();
        }

        var user = AccessUser.Read(ref reader);
        return new SetAccessCommand(user.Name, user.Digest, user.Rules, reader.Bool());
    }
}
