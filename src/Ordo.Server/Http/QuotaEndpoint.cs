using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>GET /v1/cluster/quotas</c>: what the cluster and each user have used of their quotas.</summary>
internal sealed class QuotaEndpoint(HttpFrontEnd frontEnd)
{
    /// <param name="UserName">Null for the whole cluster.</param>
    private sealed record QuotaRow(string? UserName, QuotaResource Resource, QuotaUsage Used, QuotaUsage Limit);

    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/cluster/quotas", ListAsync)
            .RequirePermission(Permission.Admin)
            .WithApiDocsAndValidation(
                ListAsync,
                "cluster",
                "listQuotas",
                "Lists the usage and the limit of each quota, for the cluster and for each user who uses it.",
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The cluster's quotas come first and have no user.",
                    OpenApiSchemas.QuotaList
                ),
                ApiDocs.ProblemResponses(400, 503)
            );

    private static List<QuotaRow> GetRows(OrdoState state)
    {
        var quotas = state.Quotas;
        var resources = Enum.GetValues<QuotaResource>();
        var cluster = resources.Select(resource => new QuotaRow(
            null,
            resource,
            quotas.GetUsage(resource),
            quotas.GetLimit(resource)
        ));
        var users =
            from user in state.AccessControl.Users
            from resource in resources
            let used = quotas.GetUsage(resource, user)
            where used != default
            select new QuotaRow(user.Name, resource, used, quotas.GetLimit(resource, user));
        return [.. cluster, .. users];
    }

    private static void WriteRow(Utf8JsonWriter writer, QuotaRow row)
    {
        writer.WriteStartObject();
        writer.WriteString("user", row.UserName);
        writer.WriteString("resource", row.Resource.ToString().ToLowerInvariant());
        writer.WriteNumber("count", row.Used.RecordCount);
        writer.WriteNumber("maxCount", row.Limit.RecordCount);
        writer.WriteNumber("bytes", row.Used.MemoryBytes);
        writer.WriteNumber("maxBytes", row.Limit.MemoryBytes);
        writer.WriteEndObject();
    }

    private async Task ListAsync(HttpContext context)
    {
        if (await frontEnd.ReadStateOrWriteProblemAsync(context, GetRows) is { } rows)
        {
            JsonResponse.Write(context.Response, writer =>
            {
                writer.WriteStartArray("quotas");
                rows.ForEach(row => WriteRow(writer, row));
                writer.WriteEndArray();
            });
        }
    }
}
