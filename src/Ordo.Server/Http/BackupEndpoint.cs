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
internal sealed class BackupEndpoint(HttpFrontEnd frontEnd)
{
    private const string ContentType = "application/octet-stream";

    /// <summary>
    /// A backup has time, and callers have none: sent as fast as it can be read, it costs them a third of their ids.
    /// </summary>
    private const double MaxBytesPerMs = 25_000;

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/cluster/backup", SendBackupAsync)
            .RequirePermission(Permission.Admin)
            .WithApiDocsAndValidation(
                SendBackupAsync,
                "cluster",
                "getBackup",
                "All that the cluster holds, at one position: what 'ordo restore' makes a new cluster from.",
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The backup. Its last four bytes are a checksum of all before them, so that one that is cut off is known.",
                    ContentType,
                    OpenApiSchemas.BinaryBody
                ),
                ApiDocs.ProblemResponses(400, 503)
            );

    private async Task SendBackupAsync(HttpContext context)
    {
        if (await frontEnd.ReadStateOrWriteProblemAsync(context, state => state.CreateSnapshot()) is not { } snapshot)
        {
            return;
        }

        var clusterId = frontEnd.MemberHost.ClusterId;
        context.Response.ContentType = ContentType;

        // The image is written by one call, which waits for the reader: on a thread of its own, not one of the pool.
        await Task.Factory.StartNew(
            () => WriteBackup(context, clusterId, snapshot),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    private static void WriteBackup(HttpContext context, Guid clusterId, StateSnapshot snapshot)
    {
        var (startedAt, sentBytes) = (Stopwatch.GetTimestamp(), 0L);
        try
        {
            BackupFile.Write(clusterId, snapshot, chunk =>
            {
                sentBytes += chunk.Length;
                var aheadMs = (sentBytes / MaxBytesPerMs) - Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds;
                if (aheadMs >= 1)
                {
                    Thread.Sleep((int)aheadMs);
                }

                context.Response.BodyWriter.Write(chunk);
                if (
                    !SlowClientGuard
                        .FlushOrAbortOnTimeoutAsync(context, TimeProvider.System)
                        .AsTask()
                        .GetAwaiter()
                        .GetResult()
                )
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
