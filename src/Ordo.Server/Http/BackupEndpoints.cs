using System.Buffers;
using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>
/// The routes that take backups and unblock sequences after a restore. A backup lacks the IDs that were issued after it
/// was taken. To avoid repeating those IDs, Ordo blocks restored sequences until an operator unblocks them. The code
/// calls such a block a fence.
/// </summary>
internal static class BackupEndpoints
{
    private const string ContentType = "application/octet-stream";

    public static void Map(IEndpointRouteBuilder routes)
    {
        var quotaError = ErrorTable.Get(OrdoErrorCode.RegisterQuotaExceeded, ErrorVariant.ReleasingFence);
        routes
            .MapGet("/v1/cluster/backup", BackupAsync)
            .Calls(BackupOperations.Backup)
            .Produces<Stream>(contentType: ContentType)
            .WithName("getBackup")
            .WithSummary("Download a backup for 'ordo restore'")
            .WithDescription("The backup ends with a checksum, so 'ordo restore' can detect an incomplete download.");
        routes
            .MapGet("/v1/cluster/fences", ListFencesAsync)
            .Calls(BackupOperations.ListFences)
            .WithName("listFences")
            .WithSummary("List the sequences that are blocked from issuing IDs after a restore");
        routes
            .MapPost("/v1/sequences/{name}/release", ReleaseAsync)
            .Calls(BackupOperations.ReleaseFence)
            .WithMetadata(quotaError)
            .WithName("releaseSequence")
            .WithSummary("Let a sequence issue IDs again after a restore");
        routes
            .MapPost("/v1/cluster/release", ReleaseAllAsync)
            .Calls(BackupOperations.ReleaseFence)
            .WithMetadata(quotaError)
            .WithName("releaseSequences")
            .WithSummary("Unblock the sequences that the latest restore blocked to prevent duplicate IDs");
    }

    private static async Task BackupAsync(RestCall call) =>
        await call.SendPartsAsync(
            call.Stream(BackupOperations.Backup, new() { Level = call.ReadLevel }),
            start: _ => call.Response.ContentType = ContentType,
            write: chunk => call.Response.BodyWriter.Write(chunk.Data.Span)
        );

    private static Task<JsonResult<FenceListResponse>> ListFencesAsync(
        [Description("Lists only the sequences whose names sort after this name.")] string? after,
        [
            IntegerRange(1, RequestFields.MaxPageSize),
            Description("The maximum number of sequences to list. The default is 1,000.")
        ]
            long? limit,
        RestCall call
    ) =>
        call.RunAsync(
            BackupOperations.ListFences,
            new()
            {
                After = after ?? "",
                Limit = (uint)(limit ?? 0),
                Level = call.ReadLevel,
            },
            FenceListResponse.From
        );

    private static Task<NoContentResult> ReleaseAsync(
        string name,
        JsonBody<ReleaseBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            BackupOperations.ReleaseFence,
            body.Value.AddTo(new() { Name = name, Session = session.Request })
        );

    private static Task<NoContentResult> ReleaseAllAsync(
        JsonBody<ReleaseBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(BackupOperations.ReleaseFence, body.Value.AddTo(new() { All = true, Session = session.Request }));
}

[Description(
    "Unblocks sequences after a restore. The backup may lack the most recent IDs, so Ordo blocks every sequence to "
        + "prevent duplicates. Set `above` to continue after an ID, or `advance` to skip IDs. If Ordo issued no "
        + "IDs after the backup, send an empty object."
)]
internal sealed record ReleaseBody(
    [property: IntegerRange(0), Description("The last issued ID of a sequence without a format.")] long Above = 0,
    [property: Description("The last formatted number, such as INV-2026-00017, of each period and series to unblock.")]
        string[]? AboveNumbers = null,
    [property:
        IntegerRange(0),
        Description(
            "How many IDs to skip after the last ID in the backup. To avoid duplicates, skip at least as many "
                + "IDs as the sequence issued after the backup."
        )
    ]
        long Advance = 0,
    [property: Description(
        "Set this field to true to allow new sequences or periods after a restore. To avoid duplicates, first use "
            + "`above` or `aboveNumbers` for each sequence or period that was first used after the backup. "
            + "Then send this field to /v1/cluster/release to allow new sequences, or to "
            + "/v1/sequences/NAME/release to allow new periods."
    )]
        bool? AllowNew = null,
    [property: Description(
        "Set this field to true to confirm that the sequence has never issued a number. Ordo then removes the "
            + "block that a restore placed on the sequence."
    )]
        bool? NeverUsed = null
)
{
    public ReleaseFenceRequest AddTo(ReleaseFenceRequest request)
    {
        request.Advance = Advance;
        request.AllowNew = RequireTrueOrAbsent("allowNew", AllowNew);
        request.NeverUsed = RequireTrueOrAbsent("neverUsed", NeverUsed);
        if (AboveNumbers is [])
        {
            throw BindingException.InvalidValue("aboveNumbers", "[]", "at least one formatted number");
        }

        request.AboveId = Above;
        request.AboveNumbers.Add(AboveNumbers ?? []);
        return request;
    }

    /// <summary>
    /// Returns true if the flag is true, and false if the request omits it. Throws if the flag is false. Otherwise
    /// <c>{"neverUsed": false}</c> would act like <c>{}</c>, and could unblock a restored sequence by accident.
    /// </summary>
    private static bool RequireTrueOrAbsent(string name, bool? flag) =>
        flag == false ? throw BindingException.InvalidValue(name, "false", "true, or omit the field") : flag.HasValue;
}

[Description(
    "The sequences that Ordo has blocked to prevent duplicate IDs after a restore. If `newNames` is not null, "
        + "Ordo also blocks all sequences that are not in the backup."
)]
internal sealed record FenceListResponse(IEnumerable<FenceResponse> Fences, FenceResponse? NewNames)
{
    public static FenceListResponse From(ListFencesReply reply) =>
        new(
            reply.Fences.Select(FenceResponse.From),
            reply.NewNames is null ? null : FenceResponse.From(reply.NewNames)
        );
}

[Description(
    "A fence blocks a sequence, or one of its periods, after a restore. The fence prevents duplicates, because the "
        + "backup may lack the most recent numbers. An admin removes the fence by telling Ordo where numbering "
        + "continues."
)]
internal sealed record FenceResponse(
    string? Sequence,
    [property: Description(
        "The first day of the blocked period, such as 2026-01-01 for the year 2026. It is set only if this "
            + "entry describes a single period."
    )]
        string? PeriodStart,
    [property: Description(
        "If true, Ordo needs the last issued number before it can unblock this sequence. Send that number as "
            + "`above` or `aboveNumbers` to /v1/sequences/NAME/release."
    )]
        bool NeedsLastNumber,
    string BackupTime,
    [property: Description("The blocked series within the period. Present only if the format has a series.")]
        string? Series = null
)
{
    public static FenceResponse From(Fence fence) =>
        new(
            RestJson.NullIfEmpty(fence.Sequence),
            RestJson.NullIfEmpty(fence.PeriodStart),
            fence.NeedsLastNumber,
            UnixTime.ToIsoString(fence.BackupTimeMs),
            RestJson.NullIfEmpty(fence.Series)
        );
}

[JsonSerializable(typeof(ReleaseBody))]
[JsonSerializable(typeof(FenceListResponse))]
internal sealed partial class BackupJsonContext : JsonSerializerContext;
