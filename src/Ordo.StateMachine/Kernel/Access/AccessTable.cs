using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section of the <see cref="AccessTable"/>, in the order in which they are
/// written.
/// </summary>
internal enum AccessRecordKind : byte
{
    User = 1,
    UserRevocation = 2,
}

/// <summary>The users and their permissions. While there are no users, every client may do everything.</summary>
internal sealed class AccessTable(Ledger ledger, SessionTable sessions) : StateModule, IAccessView
{
    private readonly RowTable<string, UserRow> _rows = new(ledger, StringComparer.Ordinal);
    private readonly UserRevocationTable _userRevocations = new(ledger);
    private readonly Dictionary<Principal, AccessUser> _usersByPrincipal = [];

    public override string SectionName => "access";

    public IReadOnlyList<AccessUser> Users { get; private set; } = [];

    public bool IsAllowed(Principal principal, Permission permission, string name) =>
        TryResolveUser(principal, out var user) && (user is null || user.HasPermission(permission, name));

    /// <inheritdoc cref="OrdoState.RecordUserRevocation"/>
    internal void RecordUserRevocation(string? name, long timeMs)
    {
        if (name is null)
        {
            _userRevocations.AddForAllNames(timeMs);
        }
        else
        {
            _userRevocations.Add(name, timeMs);
        }
    }

    /// <summary>Finds a principal's user. Returns false if the principal's credential is not currently valid.</summary>
    /// <param name="user">
    /// The user. Null if the command comes from a member rather than a client, or if the cluster has no users.
    /// </param>
    internal bool TryResolveUser(Principal principal, out AccessUser? user)
    {
        user = null;
        return principal.Kind switch
        {
            PrincipalKind.System => true,
            PrincipalKind.Anonymous => Users.Count == 0,
            _ => _usersByPrincipal.TryGetValue(principal, out user),
        };
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(SetAccessCommand.Definition, SetAccess);
        registry.AddResults(ChangedUser.Definition);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        parts.Add(new RowsSnapshotPart<UserRow>([.. _rows.Values]));
        parts.Add(_userRevocations.CaptureSnapshot());
    }

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    ) =>
        (AccessRecordKind)kind switch
        {
            AccessRecordKind.User => TryLoadUser(ref fields),
            AccessRecordKind.UserRevocation => _userRevocations.TryLoadSnapshotRecord(ref fields),
            _ => false,
        };

    private CommandResult SetAccess(SetAccessCommand request, CommandContext context)
    {
        if (request.OnlyIfNoUsers && Users.Count > 0)
        {
            return CommandResult.Ok(new ChangedUser(AlreadyExisted: true));
        }

        var existing = Users.FirstOrDefault(user => user.Name == request.UserName);
        var isRevocation = request.Rules.Count == 0;
        if (isRevocation && existing is null)
        {
            return CommandResult.FromStatus(CommandStatus.UserNotFound);
        }

        var users = Users.Where(user => user != existing).ToList();
        if (!isRevocation)
        {
            users.Add(BuildUserFromGrant(request, existing, context.LogPosition));
        }

        if (users.Count > AccessUser.MaxUsers)
        {
            return CommandResult.Transient(CommandStatus.UserLimitExceeded);
        }

        if (!users.Exists(user => user.IsClusterAdmin))
        {
            return CommandResult.FromStatus(CommandStatus.NoAdminRemaining);
        }

        if (isRevocation)
        {
            sessions.CloseAllOwnedBy(existing!.Id);
            _userRevocations.Add(existing.Name, context.WallClockMs);
            _rows.Remove(existing.Name);
        }
        else
        {
            _rows.Set(request.UserName, new UserRow(users[^1]));
        }

        IndexUsers();
        return CommandResult.Ok(new ChangedUser(AlreadyExisted: existing is not null));
    }

    /// <summary>
    /// Builds the new or updated user that the command describes. If the command changes the token, the user gets a new
    /// token ID.
    /// </summary>
    private AccessUser BuildUserFromGrant(SetAccessCommand request, AccessUser? existing, ulong position)
    {
        var user = existing
            ?? request.RequestedUser with
            {
                Id = position,
                TokenId = position,
                CertificatesValidAfterMs = _userRevocations.GetLastRevokedAtMs(request.UserName),
            };
        if (!request.TokenHash.IsEmpty && !request.TokenHash.Span.SequenceEqual(user.TokenHash.Span))
        {
            user = user with { TokenHash = request.TokenHash, TokenId = position };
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
            Id = fields.ReadVarUInt64(),
            TokenId = fields.ReadVarUInt64(),
            CertificatesValidAfterMs = (long)fields.ReadVarUInt64(),
        };
        if (fields.HasFailed || (Users.Count > 0 && string.CompareOrdinal(Users[^1].Name, user.Name) >= 0))
        {
            return false;
        }

        _rows.Set(user.Name, new UserRow(user));
        IndexUsers();
        return true;
    }

    private void IndexUsers()
    {
        Users = [.. _rows.Values.Select(static row => row.User)];
        _usersByPrincipal.Clear();
        foreach (var user in Users)
        {
            _usersByPrincipal[user.TokenPrincipal] = user;
            _usersByPrincipal[user.CertificatePrincipal] = user;
        }
    }

    private readonly record struct UserRow(AccessUser User) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte((byte)AccessRecordKind.User);
            User.WriteTo(writer);
            writer.WriteVarUInt64(User.Id);
            writer.WriteVarUInt64(User.TokenId);
            writer.WriteVarUInt64((ulong)User.CertificatesValidAfterMs);
        }
    }
}
