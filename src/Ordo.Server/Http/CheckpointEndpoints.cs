using System.Buffers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>/v1/topics/{name}/checkpoint</c>: a state that stands for all messages up to an offset (INVARIANTS 20).
/// </summary>
internal sealed class CheckpointEndpoints(HttpFrontEnd frontEnd)
{
    private const string CheckpointOffsetHeader = "Ordo-Offset";
    private const string ResumeCursorHeader = "Ordo-Cursor";
    private const string ContentType = "application/octet-stream";

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The topic.");
        routes
            .MapGet("/v1/topics/{name}/checkpoint", GetCheckpointAsync)
            .WithApiDocsAndValidation(
                GetCheckpointAsync,
                "topics",
                "loadCheckpoint",
                $"The newest checkpoint, as it was saved. The header {CheckpointOffsetHeader} has the last offset that it "
                    + $"covers, and {ResumeCursorHeader} has the cursor at which to continue reading.",
                name,
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(200, "The bytes.", ContentType, OpenApiSchemas.BinaryBody),
                ApiDocs.ProblemResponses(400, 404, 503)
            );
        routes
            .MapPut("/v1/topics/{name}/checkpoint", SaveCheckpointAsync)
            .RequirePermission(Permission.Write)
            .WithMetadata(RequestBody.NoKestrelSizeLimitMetadata)
            .WithApiDocsAndValidation(
                SaveCheckpointAsync,
                "topics",
                "saveCheckpoint",
                "Saves a checkpoint, of 64 MiB at most. Messages for which the last two stand may go when the topic's limits say so.",
                name,
                ApiDocs.QueryParameter(
                    "offset",
                    OpenApiSchemas.CursorOrOffset,
                    "Required. The cursor after the last message that the checkpoint covers, or that message's offset. "
                        + "With a cursor, the checkpoint is rejected if the topic was recreated or restored."
                ),
                ApiDocs.DescribeRequestBody(ContentType, OpenApiSchemas.BinaryBody),
                ApiDocs.DescribeResponse(204, "It was saved."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 503, 504)
            );
    }

    private async Task GetCheckpointAsync(HttpContext context)
    {
        if (
            !TopicEndpoints.TryGetRouteNameOrWriteProblem(context, out var name)
            || await frontEnd.ReadStateOrWriteProblemAsync(context, state => new CheckpointLookup(
                state.Topics.Find(name) is not null,
                state.Topics.FindCheckpoint(name)
            ))
                is not { } found
        )
        {
            return;
        }

        if (RequestMemoryLimiter.ReserveUntilRequestEnds(context, TopicRules.MaxCheckpointPartBytes) is { } busy)
        {
            busy.Write(context.Response);
        }
        else if (found.Checkpoint is { } checkpoint)
        {
            await SendCheckpointAsync(context, checkpoint);
        }
        else if (found.HasTopic)
        {
            new HttpProblem(
                StatusCodes.Status404NotFound,
                "checkpoint-not-found",
                $"The topic '{name}' has no checkpoint."
            ).Write(context.Response);
        }
        else
        {
            CommandProblemFactory.UnknownTopic(name).Write(context.Response);
        }
    }

    private static async Task SendCheckpointAsync(HttpContext context, TopicCheckpoint checkpoint)
    {
        context.Response.ContentType = ContentType;
        context.Response.ContentLength = checkpoint.Parts.Sum(part => (long)part.Length);
        context.Response.Headers[CheckpointOffsetHeader] = $"{checkpoint.LastCoveredOffset}";
        context.Response.Headers[ResumeCursorHeader] = TopicCursorFormat.Format(
            new TopicCursor(checkpoint.TopicId, checkpoint.LastCoveredOffset + 1)
        );
        foreach (var part in checkpoint.Parts)
        {
            context.Response.BodyWriter.Write(part.Span);
            if (!await SlowClientGuard.FlushOrAbortOnTimeoutAsync(context, TimeProvider.System))
            {
                return;
            }
        }
    }

    private async Task SaveCheckpointAsync(HttpContext context)
    {
        if (!TopicEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            return;
        }

        var text = context.Request.Query["offset"];
        var isCursor = TopicCursorFormat.TryParse(text, out var cursor);
        var offset = cursor.NextOffset - 1;
        if ((!isCursor && !TopicCursorFormat.TryParseNumber(text, out offset)) || offset == 0)
        {
            HttpProblem
                .Invalid(
                    $"offset is {ClientInputText.QuoteAndTruncate(text)}; allowed: a cursor, or a whole number from 1 to {long.MaxValue}."
                )
                .Write(context.Response);
            return;
        }

        if (RequestMemoryLimiter.ReserveUntilRequestEnds(context, TopicRules.MaxCheckpointPartBytes) is { } busy)
        {
            busy.Write(context.Response);
            return;
        }

        var upload = new CheckpointUpload(
            frontEnd.MemberHost,
            Caller.FromHttpContext(context).Principal,
            name,
            frontEnd.RequestTimeout
        );
        var outcome = await upload.AppendAsync(default); // Good as long as nothing went wrong; an empty checkpoint is one too.
        if (
            await RequestBody.ReadChunksAsync(context.Request, TopicRules.MaxCheckpointBytes, AppendChunkAsync) is
            { } rejection
        )
        {
            rejection.Write(context.Response);
            return;
        }

        outcome = CheckpointUpload.IsSuccess(outcome) ? await upload.CommitAsync(offset, cursor.TopicId) : outcome;
        if (
            await frontEnd.GetResultOrWriteProblemAsync(
                context,
                new SealCheckpointCommand(name, 0, 0, offset, cursor.TopicId),
                outcome
            )
            is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }

        async Task<bool> AppendChunkAsync(ReadOnlySequence<byte> chunk)
        {
            foreach (var bytes in chunk)
            {
                outcome = await upload.AppendAsync(bytes);
                if (!CheckpointUpload.IsSuccess(outcome))
                {
                    return false;
                }
            }

            return true;
        }
    }

    private sealed record CheckpointLookup(bool HasTopic, TopicCheckpoint? Checkpoint);
}
