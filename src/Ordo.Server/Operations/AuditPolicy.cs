using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// Decides which requests are administrative, and what the <see cref="AuditLog"/> records about them.
/// </summary>
internal static class AuditPolicy
{
    /// <summary>Returns what to record about a request, or null if the request is not administrative.</summary>
    /// <param name="request">The message of any rpc. It may be invalid.</param>
    public static AuditSubject? Describe(Operation operation, object request, AccessUser? user) =>
        request switch
        {
            GrantRequest grant => new(grant.Name, DescribeGrant(grant)),
            RevokeRequest revoke => new(revoke.Name),
            InitializeRequest => new(""),
            TransferLeaderRequest transfer => new(transfer.To == 0 ? "" : $"{transfer.To}"),
            ChangeMembersRequest change => DescribeMemberChange(change),
            SetSettingsRequest settings => new("", Join(("autoCreateSequences", settings.AutoCreateSequences))),
            BackupRequest => new(""),
            AdvanceRequest advance => new(advance.Name, Join(("after", advance.After))),
            ResumeRequest resume => new(
                resume.Name,
                Join(
                    ("evidence", resume.EvidenceCase),
                    ("hasMore", resume.UsedNumbers?.HasMore),
                    ("numbers", resume.UsedNumbers?.Numbers),
                    ("skip", resume.Omitted is { HasSkip: true } ? resume.Omitted.Skip : null)
                )
            ),
            ResumeNewNamesRequest => new(""),
            RemoveRequest remove => new(remove.Name),
            CreateRequest create => new(create.Name, Join(("start", create.Start), ("step", create.Step))),
            SetKeyRetentionRequest set => new(set.Name, Join(("keyRetentionMs", set.KeyRetentionMs))),
            CreateRegisterRequest create => new(
                create.Name,
                Join(("start", create.Start), ("period", create.Period), ("format", create.Format))
            ),
            SetFormatRequest set => new(set.Name, Join(("format", set.Format), ("fromPeriod", set.FromPeriod))),
            VoidRequest number => new(
                number.Name,
                Join(("number", number.Number), ("id", number.HasId ? number.Id : null), ("reason", number.Reason))
            ),
            ClosePeriodRequest close => new(close.Name, Join(("period", close.Period), ("closed", !close.Reopen))),
            ArchiveRequest archive => new(archive.Name, Join(("period", archive.Period))),
            SetTopicRequest set => new(
                set.Name,
                Join(
                    ("maxMessages", set.Retention?.MaxMessages),
                    ("maxBytes", set.Retention?.MaxBytes),
                    ("maxAgeMs", set.Retention?.MaxAgeMs),
                    ("requireCheckpoint", set.Retention?.RequireCheckpoint)
                )
            ),
            UpdateRetentionRequest update => new(
                update.Name,
                Join(
                    ("maxMessages", update.HasMaxMessages ? update.MaxMessages : null),
                    ("maxBytes", update.HasMaxBytes ? update.MaxBytes : null),
                    ("maxAgeMs", update.HasMaxAgeMs ? update.MaxAgeMs : null),
                    ("requireCheckpoint", update.HasRequireCheckpoint ? update.RequireCheckpoint : null)
                )
            ),
            TrimRequest trim => new(trim.Topic, Join(("before", trim.Before))),
            SkipRequest skip => new(skip.Topic, Join(("offset", skip.Offset))),
            UpdateConsumerRequest { Start: var start } move => new(
                move.Topic,
                Join(
                    ("consumer", move.Consumer),
                    ("offset", start is { HasOffset: true } ? start.Offset : null),
                    ("last", start is { HasLast: true } ? start.Last : null),
                    ("sinceMs", start is { HasSinceMs: true } ? start.SinceMs : null)
                )
            ),
            DeleteConsumerRequest delete => new(delete.Topic, Join(("consumer", delete.Consumer))),
            ReplayRequest replay => new(
                replay.Topic,
                Join(("consumer", replay.Consumer), ("fromOffset", replay.HasFromOffset ? replay.FromOffset : null))
            ),
            DeleteLockReservationsRequest delete => new(delete.Name),

            // Close revokes the lease if the caller is a cluster admin and not its owner.
            EndLeaseRequest end when operation == LeaseOperations.Revoke || user is { IsClusterAdmin: true } => new(
                $"{end.Id}"
            ),
            UpdateTreeRequest update
                when update.Operations.Any(item => item.SetAcl is not null || IsAdminOf(item.Path, user)) =>
                DescribeTreeWrite([.. update.Operations.Select(TreeMessages.ToOperation)], user),
            _ => null,
        };

    /// <summary>
    /// Returns what to record about a write to the tree, or null. A write is administrative if it sets an ACL, or if
    /// the user has the admin permission on one of its paths and therefore bypasses the ACLs.
    /// </summary>
    public static AuditSubject? DescribeTreeWrite(IReadOnlyList<TreeOperation> operations, AccessUser? user)
    {
        var first = operations.FirstOrDefault(operation => operation is SetNodeAcl || IsAdminOf(operation.Path, user));
        return first is null
            ? null
            : new AuditSubject(
                first.Path,
                string.Join(", ", operations.Select(operation => $"{GetName(operation)} {operation.Path}"))
            );
    }

    /// <summary>Writes the entry for an administrative request that has ended.</summary>
    /// <param name="error">Why the request failed, or null.</param>
    public static Task WriteAsync(
        this AuditLog log,
        Caller caller,
        Operation operation,
        AuditSubject subject,
        OperationError? error
    )
    {
        var action = $"{operation.Rpc.Service.Name}.{operation.Rpc.Name}";
        var outcome = error?.Definition.WireCode ?? "ok";
        var mayHaveTakenEffect = error is null or { Definition.Kind: ErrorKind.OutcomeUnknown };
        return log.WriteAsync(
            new AuditEntry(
                caller.NameForAudit,
                action,
                subject,
                outcome,
                mayHaveTakenEffect,
                caller.Api,
                caller.Address
            )
        );
    }

    private static bool IsAdminOf(string path, AccessUser? user) => user?.HasPermission(Permission.Admin, path) == true;

    private static string GetName(TreeOperation operation) =>
        operation switch
        {
            CreateNode => "create",
            SetNodeData => "set",
            SetNodeAcl => "setAcl",
            DeleteNode => "delete",
            _ => "check",
        };

    private static string DescribeGrant(GrantRequest grant) =>
        Join(
            ("newToken", !grant.TokenSha256.IsEmpty),
            ("quotaPercent", grant.QuotaPercent == 0 ? null : grant.QuotaPercent),
            ("admin", grant.Grants?.Admin),
            ("write", grant.Grants?.Write),
            ("read", grant.Grants?.Read)
        );

    private static AuditSubject DescribeMemberChange(ChangeMembersRequest change) =>
        change switch
        {
            { HasAdd: true } => new(change.Add, "add"),
            { HasAddLearner: true } => new(change.AddLearner, "add learner"),
            { HasPromote: true } => new($"{change.Promote}", "promote"),
            { HasRemove: true } => new($"{change.Remove}", "remove"),
            { HasReplace: true } => new($"{change.Replace}", "replace"),
            _ => new(""),
        };

    /// <summary>Lists the arguments that have a value, as in <c>start: 1, step: 10</c>.</summary>
    private static string Join(params (string Name, object? Value)[] arguments) =>
        string.Join(
            ", ",
            arguments
                .Where(argument => argument.Value is not (null or "" or IList<string> { Count: 0 }))
                .Select(argument => $"{argument.Name}: {Format(argument.Value)}")
        );

    private static string Format(object? value) =>
        value switch
        {
            bool flag => flag ? "true" : "false",
            IList<string> items => string.Join(' ', items.Select(item => $"'{item}'")),
            _ => $"{value}",
        };
}
