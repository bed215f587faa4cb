using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Server.Http;

/// <summary>The REST front end. Each feature provides its routes, its JSON types and their metadata.</summary>
internal static class RestApi
{
    private static readonly (Action<IEndpointRouteBuilder> Map, JsonSerializerContext? Json)[] Features =
    [
        (SequenceEndpoints.Map, SequenceJsonContext.Default),
        (RegisterEndpoints.Map, RegisterJsonContext.Default),
        (SessionEndpoints.Map, SessionJsonContext.Default),
        (TopicEndpoints.Map, TopicJsonContext.Default),
        (MessageEndpoints.Map, MessageJsonContext.Default),
        (CheckpointEndpoints.Map, null),
        (LeaseEndpoints.Map, LeaseJsonContext.Default),
        (ConsumerEndpoints.Map, ConsumerJsonContext.Default),
        (LockEndpoints.Map, LockJsonContext.Default),
        (TreeEndpoints.Map, TreeJsonContext.Default),
        (ClusterEndpoints.Map, ClusterJsonContext.Default),
        (BackupEndpoints.Map, BackupJsonContext.Default),
        (AccessEndpoints.Map, AccessJsonContext.Default),
        (HealthEndpoints.Map, HealthJsonContext.Default),
    ];

    public static IEnumerable<JsonSerializerContext> JsonContexts =>
        Features.Select(feature => feature.Json).OfType<JsonSerializerContext>();

    public static void AddServices(IServiceCollection services, int maxBodyBytes)
    {
        services.AddSingleton(new JsonBodyLimit(maxBodyBytes));
        services.ConfigureHttpJsonOptions(json => RestJson.Configure(json.SerializerOptions));
        services.AddOpenApi(OpenApiEndpoint.DocumentName, OpenApiSetup.Configure);
    }

    public static void MapEndpoints(IEndpointRouteBuilder routes)
    {
        foreach (var feature in Features)
        {
            feature.Map(routes);
        }

        OpenApiEndpoint.Map(routes);
    }
}
