using System.Buffers;
using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.OpenApi;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>
/// The routes that take backups and manage fences. After a restore, a fence stops a sequence from issuing IDs until an
/// operator releases it, because IDs issued after the backup could otherwise repeat.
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
            .WithSummary(
                "Unblock all sequences that the latest restore blocked from issuing IDs, even those missing "
                    + "from the backup"
            );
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
    "A restore blocks sequences so that they cannot repeat IDs that were issued after the backup. This "
        + "request unblocks them by stating where numbering continues. Set at most one field. If no IDs were issued "
        + "after the backup, send an empty object to continue after the backup's last ID."
)]
internal sealed record ReleaseBody(
    [property: Union(
        JsonSchemaType.Integer | JsonSchemaType.String | JsonSchemaType.Array,
        "the last issued ID, or the last document number (such as INV-2026-00017) of each year, month or day "
            + "to unblock"
    )]
        JsonElement? Above = null,
    [property:
        IntegerRange(0),
        Description(
            "The number of IDs to skip. It must be at least the number of IDs that were issued after the backup."
        )
    ]
        long Advance = 0,
    [property: Description(
        "A restore also blocks sequences and periods (years, months or days) that are missing from the "
            + "backup, because they may have issued IDs since. Set this field to true to unblock only the missing "
            + "periods of the named sequence, or only the missing sequences if the request names none. Before you "
            + "do, send `above` for each one that did issue IDs."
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
        switch (Above)
        {
            case { ValueKind: JsonValueKind.Number } id:
                request.AboveId = id.GetInt64();
                break;
            case { ValueKind: JsonValueKind.String } number:
                request.AboveNumbers.Add(number.GetString());
                break;
            case { } numbers:
                request.AboveNumbers.Add(numbers.EnumerateArray().Select(item => item.GetString()));
                break;
        }

        return request;
    }

    /// <summary>
    /// Returns whether a flag is set, and rejects an explicit false. A body with only a false flag would act like the
    /// empty body {}, which lets the sequences issue IDs again without any restriction.
    /// </summary>
    private static bool RequireTrueOrAbsent(string name, bool? flag) =>
        flag == false ? throw BindingException.InvalidValue(name, "false", "true, or omit the field") : flag.HasValue;
}

[Description(
    "The sequences that are blocked from issuing IDs after a restore. If `newNames` is not null, every "
        + "sequence name that is missing from the backup is blocked too."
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
    "A block, called a fence, that a restore places on a sequence to prevent duplicate numbers. It applies to "
        + "the whole sequence or to one year, month or day. It stays until an admin states where numbering "
        + "continues."
)]
internal sealed record FenceResponse(
    string? Sequence,
    [property: Description(
        "The first day of the year, month or day for which a restore has blocked numbering. It is set only if "
            + "the block is limited to one such period."
    )]
        string? PeriodStart,
    [property: Description(
        "If true, the request that unblocks this sequence after a restore must give the last issued number in "
            + "the field `above`."
    )]
        bool NeedsLastNumber,
    string BackupTime
)
{
    public static FenceResponse From(Fence fence) =>
        new(
            RestJson.NullIfEmpty(fence.Sequence),
            RestJson.NullIfEmpty(fence.PeriodStart),
            fence.NeedsLastNumber,
            UnixTime.ToIsoString(fence.BackupTimeMs)
        );
}

[JsonSerializable(typeof(ReleaseBody))]
[JsonSerializable(typeof(FenceListResponse))]
internal sealed partial class BackupJsonContext : JsonSerializerContext;
