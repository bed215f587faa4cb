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
internal sealed class AccessTable(RecordTracker tracker, SessionTable sessions) : StateModule, IAccessView
{
    private readonly RowTable<string, UserRow> _rows = new(tracker, StringComparer.Ordinal);
    private readonly UserRevocationTable _userRevocations = new(tracker);
    private readonly Dictionary<Principal, AccessUser> _usersByPrincipal = [];

    /// <summary>
    /// Runs after a user has been deleted, so that modules can end what the user has left behind, such as the
    /// reservation of a lock.
    /// </summary>
    public Action? UserDeleted { get; set; }

    public override string SectionName => "access";

    public IReadOnlyList<AccessUser> Users { get; private set; } = [];

    public bool IsAllowed(Principal principal, Permission permission, string name) =>
        TryResolveUser(principal, out var user) && (user is null || user.HasPermission(permission, name));

    /// <summary>Returns whether the owner of a record has been deleted. The ID 0 stands for no owner.</summary>
    internal bool IsDeleted(ulong ownerUserId) =>
        ownerUserId != 0 && !_usersByPrincipal.ContainsKey(new Principal(PrincipalKind.Certificate, ownerUserId));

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
            _ => _usersByPrincipal.TryGetValue(principal.WithoutSubject(), out user),
        };
    }

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(CreateUserCommand.Definition, Create);
        registry.AddCommand(UpdateUserCommand.Definition, Update);
        registry.AddCommand(UpdateUserCommand.ConditionalDefinition, Update);
        registry.AddCommand(DeleteUserCommand.Definition, Delete);
        registry.AddResults(CreatedUser.Definition);
    }

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command is UserCommand change ? UserAudit.Describe(change) : null;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        parts.Add(new RowsSnapshotPart<UserRow>([.. _rows.Values]));
        parts.Add(_userRevocations.CaptureSnapshot());
    }

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context) =>
        (AccessRecordKind)kind switch
        {
            AccessRecordKind.User => TryLoadUser(ref fields),
            AccessRecordKind.UserRevocation => _userRevocations.TryLoadSnapshotRecord(ref fields),
            _ => false,
        };

    private static bool HasToken(AccessUser user, ReadOnlyMemory<byte> hash) =>
        user.TokenHash.Span.SequenceEqual(hash.Span)
        || user.OldTokens.Any(old => old.Hash.Span.SequenceEqual(hash.Span));

    private static bool HasBinding(AccessUser user, IdentityBinding binding) =>
        user.Identities.Any(identity => identity.Binding == binding);

    private static AccessUser UpdateTokens(AccessUser user, UpdateUserCommand request, ulong position)
    {
        var hash = request.TokenHash;
        var isNew = !hash.IsEmpty && !hash.Span.SequenceEqual(user.TokenHash.Span);
        var oldTokens = user.OldTokens.ToList();
        if (isNew)
        {
            if (!user.TokenHash.IsEmpty)
            {
                oldTokens.Add(new OldToken(user.TokenId, user.TokenHash));
            }

            // A new token gets a new ID, so that commands that were sent with a revoked token are rejected. An old
            // token that becomes the current one again keeps its ID, because it was never revoked.
            var returning = oldTokens.Find(old => old.Hash.Span.SequenceEqual(hash.Span));
            user = user with { TokenHash = hash, TokenId = oldTokens.Remove(returning) ? returning.Id : position };
        }

        var keepsOldTokens = request.KeepsOldTokens ?? hash.IsEmpty;
        return user with { OldTokens = keepsOldTokens ? oldTokens : [] };
    }

    private static bool HasSameSettings(AccessUser first, AccessUser second) =>
        first.TokenHash.Span.SequenceEqual(second.TokenHash.Span)
        && first.Rules.SequenceEqual(second.Rules)
        && first.EffectiveQuotaPercent == second.EffectiveQuotaPercent;

    internal CommandResult Create(CreateUserCommand request, CommandContext context)
    {
        if (Find(request.UserName) is { } existing)
        {
            return HasSameSettings(existing, request.User)
                ? CommandResult.Ok(hasChanged: false, new CreatedUser(AlreadyExisted: true))
                : CommandResult.FromStatus(CommandStatus.UserExists);
        }

        if (Users.Count >= AccessUser.MaxUsers)
        {
            return CommandResult.Transient(CommandStatus.UserLimitExceeded);
        }

        var user = request.User with
        {
            Id = context.LogPosition,
            TokenId = context.LogPosition,
            CertificatesValidAfterMs = _userRevocations.GetLastRevokedAtMs(request.UserName),
        };
        return Store(user, CommandResult.Ok(new CreatedUser(AlreadyExisted: false)));
    }

    private CommandResult Update(UpdateUserCommand request, CommandContext context)
    {
        if (Find(request.UserName) is not { } user)
        {
            return CommandResult.FromStatus(CommandStatus.UserNotFound);
        }

        if (request.ExpectedRules is { } expected && !expected.ToHashSet().SetEquals(user.Rules))
        {
            return CommandResult.FromStatus(CommandStatus.PermissionsChanged);
        }

        var identities = user.Identities.ToList();
        if (request.Unbind is { } unbind && identities.RemoveAll(identity => identity.Binding == unbind) == 0)
        {
            return CommandResult.FromStatus(CommandStatus.BindingNotFound);
        }

        if (request.Bind is { } bind && !identities.Exists(identity => identity.Binding == bind))
        {
            // Two users must not have the same binding. A JSON Web Token that matches it would identify both users, and
            // an ambiguous token is rejected.
            if (Users.Any(other => other.Name != user.Name && HasBinding(other, bind)))
            {
                return CommandResult.FromStatus(CommandStatus.CredentialInUse);
            }

            identities.Add(new BoundIdentity(context.LogPosition, bind));
        }

        user = UpdateTokens(user, request, context.LogPosition) with
        {
            Rules = request.Rules ?? user.Rules,
            QuotaPercent = request.QuotaPercent ?? user.QuotaPercent,
            Identities = identities,
        };
        return user.OldTokens.Count > AccessUser.MaxOldTokens || identities.Count > AccessUser.MaxIdentities
            ? CommandResult.FromStatus(CommandStatus.CredentialLimitExceeded)
            : Store(user, CommandResult.Ok(hasChanged: !IsStored(user)));
    }

    /// <summary>Returns whether the stored user of this name is equal in every field.</summary>
    private bool IsStored(AccessUser user)
    {
        var (stored, candidate) = (new ByteWriter(), new ByteWriter());
        _rows.GetValueOrDefault(user.Name).WriteTo(stored);
        new UserRow(user).WriteTo(candidate);
        return stored.WrittenSpan.SequenceEqual(candidate.WrittenSpan);
    }

    private CommandResult Delete(DeleteUserCommand request, CommandContext context)
    {
        if (Find(request.UserName) is not { } user)
        {
            return CommandResult.FromStatus(CommandStatus.UserNotFound);
        }

        if (!HasAdminBesides(user))
        {
            return CommandResult.FromStatus(CommandStatus.NoAdminRemaining);
        }

        sessions.CloseAllOwnedBy(user.Id);
        _userRevocations.Add(user.Name, context.WallClockMs);
        _rows.Remove(user.Name);
        IndexUsers();
        UserDeleted?.Invoke();
        return CommandResult.Ok();
    }

    private CommandResult Store(AccessUser user, CommandResult success)
    {
        if (!user.IsClusterAdmin && !HasAdminBesides(user))
        {
            return CommandResult.FromStatus(CommandStatus.NoAdminRemaining);
        }

        // Two users must not have the same token. The token would identify only one of them, so the other could no
        // longer sign in with it. That other user could be the last admin.
        if (!user.TokenHash.IsEmpty && Users.Any(other => other.Name != user.Name && HasToken(other, user.TokenHash)))
        {
            return CommandResult.FromStatus(CommandStatus.CredentialInUse);
        }

        _rows.Set(user.Name, new UserRow(user));
        IndexUsers();
        return success;
    }

    private AccessUser? Find(string name) => Users.FirstOrDefault(user => user.Name == name);

    private bool HasAdminBesides(AccessUser user) =>
        Users.Any(other => other.Name != user.Name && other.IsClusterAdmin);

    private bool TryLoadUser(ref ByteReader fields)
    {
        var user = AccessUser.Read(ref fields) with
        {
            Id = fields.ReadVarUInt64(),
            TokenId = fields.ReadVarUInt64(),
            CertificatesValidAfterMs = (long)fields.ReadVarUInt64(),
        };
        var oldTokens = new OldToken[fields.ReadBoundedVarInt32(AccessUser.MaxOldTokens)];
        for (var index = 0; index < oldTokens.Length; index++)
        {
            oldTokens[index] = new OldToken(
                fields.ReadVarUInt64(),
                fields.ReadBytes(AccessUser.TokenHashLength).ToArray()
            );
        }

        var identities = new BoundIdentity[fields.ReadBoundedVarInt32(AccessUser.MaxIdentities)];
        for (var index = 0; index < identities.Length; index++)
        {
            identities[index] = new BoundIdentity(fields.ReadVarUInt64(), IdentityBinding.Read(ref fields));
        }

        user = user with { OldTokens = oldTokens, Identities = identities };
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
            foreach (var token in user.OldTokens)
            {
                _usersByPrincipal[token.Principal] = user;
            }

            foreach (var identity in user.Identities)
            {
                _usersByPrincipal[new Principal(PrincipalKind.Jwt, identity.Id)] = user;
            }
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
            writer.WriteVarUInt64((ulong)User.OldTokens.Count);
            foreach (var token in User.OldTokens)
            {
                writer.WriteVarUInt64(token.Id);
                writer.WriteBytes(token.Hash.Span);
            }

            writer.WriteVarUInt64((ulong)User.Identities.Count);
            foreach (var identity in User.Identities)
            {
                writer.WriteVarUInt64(identity.Id);
                identity.Binding.WriteTo(writer);
            }
        }
    }
}
