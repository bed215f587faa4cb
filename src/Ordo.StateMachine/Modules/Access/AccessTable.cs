using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The users and their permissions. While there are no users, every client may do everything.</summary>
public sealed class AccessTable : IStateFeature
{
    private const int MaxUsers = 1000;

    private readonly ContentHash _content;
    private readonly SessionTable _sessions;
    private readonly Revocations _revocations;
    private readonly Dictionary<Principal, AccessUser> _byPrincipal = [];

    internal AccessTable(ContentHash content, SessionTable sessions)
    {
        _content = content;
        _sessions = sessions;
        _revocations = new Revocations(content);
    }

    /// <summary>The users, sorted by name. Each change creates a new list, so other threads may keep one.</summary>
    public IReadOnlyList<AccessUser> Users { get; private set; } = [];

    /// <summary>Returns whether a principal has a permission on a name now.</summary>
    /// <param name="name">A sequence or topic. If it is empty, the permission is needed on all names.</param>
    public bool Allows(Principal principal, Right right, string name) =>
        TryResolve(principal, out var user) && (user is null || user.May(right, name));

    /// <inheritdoc cref="OrdoState.RevokeCertificates"/>
    internal void RevokeCertificates(string? name, long timeMs)
    {
        if (name is null)
        {
            _revocations.AddForAllNames(timeMs);
        }
        else
        {
            _revocations.Add(name, timeMs);
        }
    }

    /// <summary>Finds the user that a principal stands for. Returns false if its credential is not valid now.</summary>
    /// <param name="user">Null for the system, and for every client of a cluster without users.</param>
    internal bool TryResolve(Principal principal, out AccessUser? user)
    {
        user = null;
        return principal.Kind switch
        {
            PrincipalKind.System => true,
            PrincipalKind.Anonymous => Users.Count == 0,
            _ => _byPrincipal.TryGetValue(principal, out user),
        };
    }

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var request = SetAccessCommand.Read(command.Kind, ref fields);
        if (request.OnlyFirst && Users.Count > 0)
        {
            return CommandResult.Of(CommandStatus.Ok) with { Existed = true };
        }

        var existing = Users.FirstOrDefault(user => user.Name == request.Name);
        var isRevocation = request.Rules.Count == 0;
        if (isRevocation && existing is null)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        var users = Users.Where(user => user != existing).ToList();
        if (!isRevocation)
        {
            users.Add(Grant(request, existing, now.Position));
        }

        if (users.Count > MaxUsers)
        {
            return CommandResult.Of(CommandStatus.AccessFull);
        }

        if (!users.Exists(user => user.IsAdmin))
        {
            return CommandResult.Of(CommandStatus.NoAdmin);
        }

        if (isRevocation)
        {
            _sessions.EndAllOf(existing!.Id);
            _revocations.Add(existing.Name, command.Head.ClockMs.GetValueOrDefault());
        }

        Put(users);
        return CommandResult.Of(CommandStatus.Ok) with { Existed = existing is not null };
    }

    void IStateFeature.Sweep(long timeMs) { }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        parts.Add(new Image(Users));
        parts.Add(_revocations.Capture());
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now) =>
        kind switch
        {
            RecordKind.Access => TryLoadUser(ref fields),
            RecordKind.Revocation => _revocations.TryLoad(ref fields),
            _ => null,
        };

    /// <summary>Returns the user that a grant creates or updates. A new token gets a new ID.</summary>
    private AccessUser Grant(SetAccessCommand request, AccessUser? existing, ulong position)
    {
        var user = existing
            ?? request.User with
            {
                Id = position,
                TokenId = position,
                CertificatesAfterMs = _revocations.LastTimeMsOf(request.Name),
            };
        if (!request.Digest.IsEmpty && !request.Digest.Span.SequenceEqual(user.Digest.Span))
        {
            user = user with { Digest = request.Digest, TokenId = position };
        }

        return user with
        {
            Rules = request.Rules,
            QuotaPercent = request.QuotaPercent > 0 ? request.QuotaPercent : user.QuotaPercent,
        };
    }

    private bool TryLoadUser(ref ByteReader fields)
    {
        var user = AccessUser.Read(ref fields) with
        {
            Id = fields.Var(),
            TokenId = fields.Var(),
            CertificatesAfterMs = (long)fields.Var(),
        };
        if (fields.Failed || (Users.Count > 0 && string.CompareOrdinal(Users[^1].Name, user.Name) >= 0))
        {
            return false;
        }

        Put([.. Users, user]);
        return true;
    }

    private void Put(IEnumerable<AccessUser> users)
    {
        foreach (var user in Users)
        {
            _content.Remove(new Row(user));
        }

        Users = [.. users.OrderBy(user => user.Name, StringComparer.Ordinal)];
        _byPrincipal.Clear();
        foreach (var user in Users)
        {
            _content.Add(new Row(user));
            _byPrincipal[user.TokenPrincipal] = user;
            _byPrincipal[user.CertificatePrincipal] = user;
        }
    }

    private readonly record struct Row(AccessUser User) : IRecord
    {
        public void WriteTo(ByteWriter writer)
        {
            writer.Byte((byte)RecordKind.Access);
            User.WriteTo(writer);
            writer.Var(User.Id);
            writer.Var(User.TokenId);
            writer.Var((ulong)User.CertificatesAfterMs);
        }
    }

    private sealed class Image(IReadOnlyList<AccessUser> users) : IImagePart
    {
        public RecordKind Kind => RecordKind.Access;

        public void WriteTo(ImageWriter writer)
        {
            foreach (var user in users)
            {
                writer.Record(new Row(user));
            }
        }
    }
}
