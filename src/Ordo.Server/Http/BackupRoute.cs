using System.Buffers;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>GET /v1/cluster/backup</c>: the whole state at one position, while the member serves.</summary>
internal sealed class BackupRoute(MemberFace face)
{
    private const string ContentType = "application/octet-stream";

    /// <summary>
    /// A backup has time, and callers have none: sent as fast as it can be read, it costs them a third of their ids.
    /// </summary>
    private const double BytesPerMs = 25_000;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/cluster/backup", SendAsync)
            .NeedsRight(Right.Admin)
            .As(
                SendAsync,
                "cluster",
                "takeBackup",
                "All that the cluster holds, at one position: what 'ordo restore' makes a new cluster from.",
                Describe.InReadLevel(),
                Describe.Answers(
                    200,
                    "The backup. Its last four bytes are a checksum of all before them, so that one that is cut off is known.",
                    ContentType,
                    Schemas.Bytes
                ),
                Describe.Refuses(400, 503)
            );

    private async Task SendAsync(HttpContext context)
    {
        if (await face.ReadAsync(context, state => state.Capture()) is not { } image)
        {
            return;
        }

        var cluster = face.Host.ClusterId;
        context.Response.ContentType = ContentType;

        // The image is written by one call, which waits for the reader: on a thread of its own, not one of the pool.
        await Task.Factory.StartNew(
            () => Write(context, cluster, image),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    private static void Write(HttpContext context, Guid cluster, StateImage image)
    {
        var (began, sent) = (Stopwatch.GetTimestamp(), 0L);
        try
        {
            BackupFile.Write(cluster, image, piece =>
            {
                sent += piece.Length;
                var early = (sent / BytesPerMs) - Stopwatch.GetElapsedTime(began).TotalMilliseconds;
                if (early >= 1)
                {
                    Thread.Sleep((int)early);
                }

                context.Response.BodyWriter.Write(piece);
                if (!SlowReaders.SendAsync(context, TimeProvider.System).AsTask().GetAwaiter().GetResult())
                {
                    throw new OperationCanceledException();
                }
            });
        }
        catch (OperationCanceledException)
        {
            context.Abort(); // Nobody reads any more.
        }
    }
}
