using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>GET /v1/cluster/quotas</c>: what the cluster and each user have used of their quotas.</summary>
internal sealed class QuotaRoute(MemberFace face)
{
    /// <param name="User">Null for the whole cluster.</param>
    private sealed record Row(string? User, Resource Resource, Usage Used, Usage Limit);

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/cluster/quotas", ListAsync)
            .NeedsRight(Right.Admin)
            .As(
                ListAsync,
                "cluster",
                "listQuotas",
                "Lists the usage and the limit of each quota, for the cluster and for each user who uses it.",
                Describe.InReadLevel(),
                Describe.Answers(200, "The cluster's quotas come first and have no user.", Schemas.Quotas),
                Describe.Refuses(400, 503)
            );

    private static List<Row> RowsOf(OrdoState state)
    {
        var quotas = state.Quotas;
        var resources = Enum.GetValues<Resource>();
        var cluster = resources.Select(resource => new Row(
            null,
            resource,
            quotas.UsageOf(resource),
            quotas.LimitOf(resource)
        ));
        var users =
            from user in state.Access.Users
            from resource in resources
            let used = quotas.UsageOf(resource, user)
            where used != default
            select new Row(user.Name, resource, used, quotas.LimitOf(resource, user));
        return [.. cluster, .. users];
    }

    private static void Write(Utf8JsonWriter writer, Row row)
    {
        writer.WriteStartObject();
        writer.WriteString("user", row.User);
        writer.WriteString("resource", row.Resource.ToString().ToLowerInvariant());
        writer.WriteNumber("count", row.Used.Count);
        writer.WriteNumber("maxCount", row.Limit.Count);
        writer.WriteNumber("bytes", row.Used.Bytes);
        writer.WriteNumber("maxBytes", row.Limit.Bytes);
        writer.WriteEndObject();
    }

    private async Task ListAsync(HttpContext context)
    {
        if (await face.ReadAsync(context, RowsOf) is { } rows)
        {
            Json.Write(context.Response, writer =>
            {
                writer.WriteStartArray("quotas");
                rows.ForEach(row => Write(writer, row));
                writer.WriteEndArray();
            });
        }
    }
}
