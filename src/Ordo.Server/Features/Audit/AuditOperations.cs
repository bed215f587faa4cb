using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Reads the audit log.</summary>
internal static class AuditOperations
{
    /// <remarks>The state authorizes the read, so the permissions are as new as the records.</remarks>
    public static readonly ReadOperation<ListAuditRecordsRequest, ListAuditRecordsResponse> List = new(Permission.None)
    {
        Validate = request => Page.ValidateLimit(request.HasLimit, request.Limit) ?? ValidateAfter(request.After),
        Read = ReadPage,
    };

    private static string? ValidateAfter(string after) =>
        after.Length == 0 || SequenceRules.ParseId(after) is not null
            ? null
            : $"Invalid after {ClientInputText.QuoteAndTruncate(after)}. Use the nextAfter of the previous page.";

    public static OperationResult<ListAuditRecordsResponse> ReadPage(
        ListAuditRecordsRequest request,
        IStateView state,
        OperationCall call
    )
    {
        var after = SequenceRules.ParseId(request.After);
        var sinceMs = request.Since?.ToUnixMs() ?? 0;
        var query = new AuditQuery(request.Name, request.ActionPrefix, sinceMs, after, request.Descending);
        if (state.Audit.ReadPage(call.Caller.Principal, query, Page.GetSize(request.Limit)) is not { } page)
        {
            var target = request.Name.Length > 0 ? request.Name : AuditRules.TopicName;
            return AccessErrors.Forbidden("The user", Permission.Read, target);
        }

        return new ListAuditRecordsResponse
        {
            Records = { page.Records.Select(ToRecord) },
            NextAfter = $"{page.NextAfter}",
            HistoryStart = ProtobufTime.ToTimestampUnlessZero(state.Audit.FindHistoryStartMs(state.ClusterTimeMs) ?? 0),
        }.WithoutEmptyFields();
    }

    private static Protocol.V1.AuditRecord ToRecord(StateMachine.AuditRecord record) =>
        new Protocol.V1.AuditRecord
        {
            Offset = record.Offset,
            Time = ProtobufTime.ToTimestamp(record.TimeMs),
            User = record.User,
            Action = record.Action,
            Name = record.Name,
            Details = { record.Details.ToDictionary() },
            Subject = record.Subject ?? "",
            Issuer = record.Issuer ?? "",
            Summary = AuditSummary.Describe(record),
            IsException = AuditSummary.IsException(record),
        }.WithoutEmptyFields();
}
