using System.Buffers;
using System.ComponentModel;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that save and load the checkpoints of topics.</summary>
internal static class CheckpointEndpoints
{
    private const string ContentType = "application/octet-stream";
    private const string OffsetHeader = "Ordo-Offset";
    private const string CursorHeader = "Ordo-Cursor";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/topics/{name}/checkpoint", LoadAsync)
            .Calls(CheckpointOperations.DownloadCheckpoint)
            .Produces<Stream>(contentType: ContentType)
            .WithName("loadCheckpoint")
            .WithSummary("Load the newest checkpoint")
            .WithDescription(
                "A checkpoint is application state that was built from a topic's messages. The response "
                    + $"header {OffsetHeader} has the offset of the last message applied to that state. To read the "
                    + $"later messages, pass the value of the header {CursorHeader} as `from`."
            );
        routes
            .MapPut("/v1/topics/{name}/checkpoint", SaveAsync)
            .Calls(CheckpointOperations.SaveCheckpoint)
            .AcceptsRawBody()
            .WithName("saveCheckpoint")
            .WithSummary("Save the request body (up to 64 MiB) as a checkpoint of the application's state")
            .WithDescription(
                "Set `offset` to the `cursor` value of the last message that you applied. A plain offset also "
                    + "works, but a cursor is safer. With a cursor, Ordo rejects the checkpoint if the topic has "
                    + "since been recreated or restored."
            );
    }

    private static async Task LoadAsync(string name, RestCall call)
    {
        var parts = call.Stream(CheckpointOperations.DownloadCheckpoint, new() { Name = name, Level = call.ReadLevel });
        await call.SendPartsAsync(parts, SetHeaders, part => call.Response.BodyWriter.Write(part.Data.Span));

        void SetHeaders(CheckpointPart first)
        {
            call.Response.ContentType = ContentType;
            call.Response.ContentLength = first.TotalBytes;
            call.Response.Headers[OffsetHeader] = $"{first.Offset}";
            call.Response.Headers[CursorHeader] = new Cursor(first.TopicId, first.Offset + 1).ToString();
        }
    }

    /// <summary>
    /// Saves the request body as a checkpoint, with one command for each part of the body. Readers see the checkpoint
    /// only after a final command marks it as complete.
    /// </summary>
    private static async Task<NoContentResult> SaveAsync(
        string name,
        [Description("The `cursor` or `offset` value of the last message that was applied to the saved state.")]
            string offset,
        RestCall call
    )
    {
        // Find the offset of the checkpoint's last message. If the client sent a plain offset, TopicId is 0 and Next is
        // that offset. If the client sent a cursor, Next is one higher.
        var position = Cursor.ParseCursorOrOffset(nameof(offset), offset);
        var lastOffset = position.TopicId == 0 ? position.Next : position.Next - 1;
        var upload = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        var parts = RequestBody.ReadPartsAsync(
            call.Request,
            StateMachine.TopicRules.MaxCheckpointBytes,
            StateMachine.TopicRules.MaxCheckpointPartBytes
        );
        var partCount = 0u;
        await foreach (var data in parts)
        {
            var part = new SaveCheckpointRequest
            {
                Topic = name,
                Upload = upload,
                Part = partCount++,
                Data = UnsafeByteOperations.UnsafeWrap(data),
            };
            if ((await call.ExecuteAsync(CheckpointOperations.SaveCheckpoint, part)).Error is { } error)
            {
                return new NoContentResult(error);
            }
        }

        return await call.RunAsync(
            CheckpointOperations.SaveCheckpoint,
            new()
            {
                Topic = name,
                Upload = upload,
                Part = partCount,
                Offset = lastOffset,
                TopicId = position.TopicId,
            }
        );
    }
}
