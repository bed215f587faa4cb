using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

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

    /// <summary>The share of each quota that a user gets by default, unless the user is a cluster admin.</summary>
    public const int DefaultQuotaPercent = 25;

    private const int MaxRules = 100;

    /// <summary>The share of each quota that the user may use, from 1 to 100, or 0 for the default.</summary>
    public int QuotaPercent { get; init; }

    /// <summary>The log position at which the user was created. The user's records name it as their owner.</summary>
    public ulong Id { get; init; }

    /// <summary>The log position at which the current token was set.</summary>
    public ulong TokenId { get; init; }

    /// <summary>
    /// When an earlier user with this name was revoked, in Unix milliseconds, or 0. Only certificates whose validity
    /// begins after this time identify this user.
    /// </summary>
    public long CertificatesAfterMs { get; init; }

    public Principal TokenPrincipal => new(PrincipalKind.Token, TokenId);

    public Principal CertificatePrincipal => new(PrincipalKind.Certificate, Id);

    /// <summary>Whether the user has the admin permission on all names, and so administers the cluster.</summary>
    public bool IsAdmin => May(Right.Admin, "");

    /// <summary>The share of each quota that the user may use, with the default applied.</summary>
    public int EffectiveQuotaPercent
    {
        get
        {
            var defaultPercent = IsAdmin ? 100 : DefaultQuotaPercent;
            return QuotaPercent > 0 ? QuotaPercent : defaultPercent;
        }
    }

    /// <summary>Returns whether the user has a permission on a name. An empty name stands for all names.</summary>
    public bool May(Right right, ReadOnlySpan<char> name)
    {
        for (var i = 0; i < Rules.Count; i++)
        {
            if (Rules[i].Right >= right && name.StartsWith(Rules[i].Prefix, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return right == Right.None;
    }

    /// <summary>One line that says what is wrong, or null.</summary>
    internal string? Check() =>
        SequenceName.Check(Name, of: "user")
        ?? (
            Digest.Length is 0 or DigestBytes
                ? null
                : $"The hash of a token has {DigestBytes} bytes, not {Digest.Length}."
        )
        ?? (Rules.Count <= MaxRules ? null : $"A user has at most {MaxRules} rights, not {Rules.Count}.")
        ?? (QuotaPercent is >= 0 and <= 100 ? null : $"A user's quota must be 1 to 100 percent, not {QuotaPercent}.")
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

        writer.Byte((byte)QuotaPercent);
    }

    internal static AccessUser Read(scoped ref ByteReader reader)
    {
        var (name, digest) = (reader.Text(), reader.Blob().ToArray());
        var rules = new AccessRule[reader.Count(MaxRules)];
        for (var place = 0; place < rules.Length && !reader.Failed; place++)
        {
            rules[place] = new AccessRule((Right)reader.Byte(), reader.Text());
        }

        var user = new AccessUser(name, digest, rules) { QuotaPercent = reader.Byte() };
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
    /// <summary>The user's share of each quota, from 1 to 100, or 0 to keep the current one.</summary>
    public int QuotaPercent { get; init; }

    internal AccessUser User => new(Name, Digest, Rules) { QuotaPercent = QuotaPercent };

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
        return new SetAccessCommand(user.Name, user.Digest, user.Rules, reader.Bool())
        {
            QuotaPercent = user.QuotaPercent,
        };
    }
}
