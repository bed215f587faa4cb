using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>GET /v1/cluster</c>: the members as this one sees them.</summary>
internal sealed class ClusterStatusEndpoint(HttpFrontEnd frontEnd)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes
            .MapGet("/v1/cluster", HandleAsync)
            .RequirePermission(Permission.None)
            .WithApiDocsAndValidation(
                HandleAsync,
                "cluster",
                "getCluster",
                "The members as this one sees them.",
                ApiDocs.DescribeResponse(200, "Always, also without a leader.", OpenApiSchemas.ClusterStatusResponse)
            );

    private async Task HandleAsync(HttpContext context)
    {
        var cluster = await frontEnd.MemberHost.GetClusterStatusAsync();
        JsonResponse.Write(context.Response, writer =>
        {
            if (cluster.LeaderId is { } leader)
            {
                writer.WriteNumber("leader", leader);
            }
            else
            {
                writer.WriteNull("leader");
            }

            writer.WriteNumber("term", cluster.Term);
            writer.WriteStartArray("members");
            foreach (var member in cluster.Members)
            {
                writer.WriteStartObject();
                writer.WriteNumber("id", member.Id);
                writer.WriteString("role", member.Role);
                writer.WriteBoolean("voter", member.IsVoter);
                writer.WriteNumber("applied", member.AppliedIndex);
                writer.WriteString("address", member.ApiAddress);
                writer.WriteString("version", member.SoftwareVersion);
                writer.WriteEndObject();
            }

            writer.WriteEndArray();
        });
    }
}
