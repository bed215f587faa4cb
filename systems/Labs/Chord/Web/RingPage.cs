using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Server;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Web;

/// <summary>Serves the live diagram of the ring, and the data that it polls.</summary>
internal static class RingPage
{
    public static void Map(IEndpointRouteBuilder routes, ChordServer node)
    {
        foreach (var (path, handler) in EmbeddedWebFiles.CreateHandlers(typeof(RingPage).Assembly, "Chord/"))
        {
            routes.MapGet(path == "/ring.html" ? "/" : path, handler);
        }

        routes.MapGet("/api/ring", (CancellationToken aborted) => ToResultAsync(SurveyAsync(node, aborted)));
        routes.MapGet("/api/lookup", (string key, CancellationToken aborted) =>
            ToResultAsync(LookUpAsync(node, key, aborted))
        );
    }

    private static async Task<RingSurvey> SurveyAsync(ChordServer node, CancellationToken cancellation)
    {
        using var connection = new ChordConnection(node.Address);
        return await RingSurvey.CollectAsync(connection, cancellation);
    }

    private static async Task<LookupTrace> LookUpAsync(ChordServer node, string key, CancellationToken cancellation)
    {
        var result = await node.ExecuteAsync(new Operation(OperationKind.Get, key), cancellation);
        var ring = (await node.DescribeAsync(cancellation)).View!.Ring;
        return new LookupTrace(ring.Ids.GetKeyId(key), result.Path, result.Text);
    }

    private static async Task<IResult> ToResultAsync<T>(Task<T> response)
    {
        try
        {
            return Results.Ok(await response);
        }
        catch (RpcException error)
        {
            return Results.Problem(error.Status.Detail, statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }

    private sealed record LookupTrace(int KeyId, IReadOnlyList<int> Path, string? Text);
}
