using System.Buffers;
using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that take backups, and that resume sequences after a restore.</summary>
internal static class BackupEndpoints
{
    private const string ContentType = "application/octet-stream";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/cluster/backup", BackupAsync)
            .Calls(BackupOperations.Backup)
            .Produces<Stream>(contentType: ContentType)
            .WithName("getBackup")
            .WithSummary("Download a backup for 'ordo restore'")
            .WithDescription("The backup ends with a checksum, so 'ordo restore' can detect an incomplete download.");
        routes
            .MapPost("/v1/sequences/{name}/resume", ResumeAsync)
            .Calls(BackupOperations.Resume)
            .WithName("resumeSequence")
            .WithSummary("Let a sequence issue numbers again after a restore");
        routes
            .MapPost("/v1/cluster/resume-new-names", ResumeNewNamesAsync)
            .Calls(BackupOperations.ResumeNewNames)
            .WithName("resumeNewNames")
            .WithSummary("End the suspension of new sequence names, once every sequence is resumed");
    }

    private static async Task BackupAsync(RestCall call) =>
        await call.SendPartsAsync(
            call.Stream(BackupOperations.Backup, new() { Level = call.ReadLevel }),
            start: _ => call.Response.ContentType = ContentType,
            write: chunk => call.Response.BodyWriter.Write(chunk.Data.Span)
        );

    private static Task<JsonResult<ChangedResponse>> ResumeAsync(
        string name,
        JsonBody<ResumeBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        ResumeRequest request = body.Value switch
        {
            ({ } numbers, var hasMore, null, null, Skip: null) => new()
            {
                UsedNumbers = new() { Numbers = { numbers }, HasMore = hasMore ?? false },
            },
            (null, null, NoNumbers: true, null, Skip: null) => new() { NoNumbers = true },
            (null, null, null, Omitted: true, Skip: null) => new() { Omitted = new() },
            (null, null, null, Omitted: true, { } skip) => new() { Omitted = new() { Skip = skip } },
            _ => throw BindingException.Invalid(
                "The request must make exactly one statement. Send usedNumbers, or set noNumbers or omitted to true. "
                    + "Send hasMore only with usedNumbers, and skip only with omitted."
            ),
        };
        request.Name = name;
        request.Session = session.Request;
        return call.RunAsync(BackupOperations.Resume, request, ChangedResponse.From);
    }

    private static Task<JsonResult<ChangedResponse>> ResumeNewNamesAsync(
        JsonBody<ResumeNewNamesBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            BackupOperations.ResumeNewNames,
            new() { AllSequencesCreated = body.Value.AllSequencesCreated, Session = session.Request },
            ChangedResponse.From
        );
}

[Description("What your records say about a sequence. Set one of `usedNumbers`, `noNumbers` and `omitted`.")]
internal sealed record ResumeBody(
    [property: Description("The highest number in use of every period and series. Send 1 to 1,000 numbers.")]
        string[]? UsedNumbers = null,
    [property: Description("Whether `usedNumbers` continues in another request. If so, this request does not resume.")]
        bool? HasMore = null,
    [property: Description("States that the sequence has never issued a number. It must be true.")]
        bool? NoNumbers = null,
    [property: Description("States that your complete records do not mention the sequence. It must be true.")]
        bool? Omitted = null,
    [property: Description("How many IDs to skip. An omitted sequence without a format requires it.")] long? Skip = null
);

[Description("States that every sequence with numbers in use exists in this cluster. The field must be true.")]
internal sealed record ResumeNewNamesBody(bool AllSequencesCreated);

[Description("Whether the request ended a suspension or raised a counter.")]
internal sealed record ChangedResponse(bool Changed)
{
    public static ChangedResponse From(ResumeReply reply) => new(reply.Changed);
}

[JsonSerializable(typeof(ResumeBody))]
[JsonSerializable(typeof(ResumeNewNamesBody))]
[JsonSerializable(typeof(ChangedResponse))]
internal sealed partial class BackupJsonContext : JsonSerializerContext;
