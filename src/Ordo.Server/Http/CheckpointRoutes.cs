using System.Buffers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>/v1/topics/{name}/checkpoint</c>: a state that stands for all messages up to an offset (PROMISES 20).
/// </summary>
internal sealed class CheckpointRoutes(MemberFace face)
{
    private const string OffsetHeader = "Ordo-Offset";
    private const string CursorHeader = "Ordo-Cursor";
    private const string ContentType = "application/octet-stream";

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = Describe.InPath("name", Schemas.Name, "The topic.");
        routes
            .MapGet("/v1/topics/{name}/checkpoint", LoadAsync)
            .As(
                LoadAsync,
                "topics",
                "loadCheckpoint",
                $"The newest checkpoint, as it was saved. The header {OffsetHeader} has the last offset that it "
                    + $"covers, and {CursorHeader} has the cursor at which to continue reading.",
                name,
                Describe.InReadLevel(),
                Describe.Answers(200, "The bytes.", ContentType, Schemas.Bytes),
                Describe.Refuses(400, 404, 503)
            );
        routes
            .MapPut("/v1/topics/{name}/checkpoint", SaveAsync)
            .NeedsRight(Right.Take)
            .WithMetadata(RequestBody.OwnLimit)
            .As(
                SaveAsync,
                "topics",
                "saveCheckpoint",
                "Saves a checkpoint, of 64 MiB at most. Messages for which the last two stand may go when the topic's limits say so.",
                name,
                Describe.InQuery(
                    "offset",
                    Schemas.CursorOrOffset,
                    "Required. The cursor after the last message that the checkpoint covers, or that message's offset. "
                        + "With a cursor, the checkpoint is rejected if the topic was recreated or restored."
                ),
                Describe.Body(ContentType, Schemas.Bytes),
                Describe.Answers(204, "It was saved."),
                Describe.Refuses(400, 404, 409, 413, 503, 504)
            );
    }

    private async Task LoadAsync(HttpContext context)
    {
        if (
            !TopicRoutes.TryName(context, out var name)
            || await face.ReadAsync(context, state => new Found(
                state.Topics.Find(name) is not null,
                state.Topics.FindCheckpoint(name)
            ))
                is not { } found
        )
        {
            return;
        }

        if (RequestMemory.Reserve(context, TopicRules.MaxPartBytes) is { } busy)
        {
            busy.Write(context.Response);
        }
        else if (found.Checkpoint is { } checkpoint)
        {
            await SendAsync(context, checkpoint);
        }
        else if (found.HasTopic)
        {
            new Problem(StatusCodes.Status404NotFound, "no-checkpoint", $"The topic '{name}' has no checkpoint.").Write(
                context.Response
            );
        }
        else
        {
            CommandProblem.UnknownTopic(name).Write(context.Response);
        }
    }

    private static async Task SendAsync(HttpContext context, TopicCheckpoint checkpoint)
    {
        context.Response.ContentType = ContentType;
        context.Response.ContentLength = checkpoint.Parts.Sum(part => (long)part.Length);
        context.Response.Headers[OffsetHeader] = $"{checkpoint.Offset}";
        context.Response.Headers[CursorHeader] = TopicCursor.Format(
            new TopicPlace(checkpoint.Topic, checkpoint.Offset + 1)
        );
        foreach (var part in checkpoint.Parts)
        {
            context.Response.BodyWriter.Write(part.Span);
            if (!await SlowReaders.SendAsync(context, TimeProvider.System))
            {
                return;
            }
        }
    }

    private async Task SaveAsync(HttpContext context)
    {
        if (!TopicRoutes.TryName(context, out var name))
        {
            return;
        }

        var text = context.Request.Query["offset"];
        var isCursor = TopicCursor.TryParse(text, out var cursor);
        var offset = cursor.Next - 1;
        if ((!isCursor && !TopicCursor.TryParseNumber(text, out offset)) || offset == 0)
        {
            Problem
                .Invalid(
                    $"offset is {Quoted.Text(text)}; allowed: a cursor, or a whole number from 1 to {long.MaxValue}."
                )
                .Write(context.Response);
            return;
        }

        if (RequestMemory.Reserve(context, TopicRules.MaxPartBytes) is { } busy)
        {
            busy.Write(context.Response);
            return;
        }

        var upload = new CheckpointUpload(face.Host, Caller.Of(context).Principal, name, face.Deadline);
        var outcome = await upload.AddAsync(default); // Good as long as nothing went wrong; an empty checkpoint is one too.
        if (await RequestBody.ReadPiecesAsync(context.Request, TopicRules.MaxCheckpointBytes, AddAsync) is { } refusal)
        {
            refusal.Write(context.Response);
            return;
        }

        outcome = CheckpointUpload.IsGood(outcome) ? await upload.SealAsync(offset, cursor.Topic) : outcome;
        if (
            await face.ResultOfAsync(context, new SealCheckpointCommand(name, 0, 0, offset, cursor.Topic), outcome)
            is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }

        async Task<bool> AddAsync(ReadOnlySequence<byte> piece)
        {
            foreach (var bytes in piece)
            {
                outcome = await upload.AddAsync(bytes);
                if (!CheckpointUpload.IsGood(outcome))
                {
                    return false;
                }
            }

            return true;
        }
    }

    private sealed record Found(bool HasTopic, TopicCheckpoint? Checkpoint);
}
