using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>The services of gRPC on the API port: those of <c>ordo.v1</c>, health checking and reflection.</summary>
internal static class GrpcServiceRegistration
{
    public static void AddServices(IServiceCollection services, MemberHost host, OrdoMemberOptions options)
    {
        var frontEnd = new GrpcFrontEnd(host, options.RequestDeadline);
        services.AddSingleton(provider => new SequencesService(
            frontEnd,
            options.RequestDeadline,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddSingleton(provider => new TopicsService(
            provider.GetRequiredService<SequencesService>(),
            frontEnd,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddSingleton(new RegistersService(frontEnd));
        services.AddSingleton(new ClusterService(host, options.MemberId, options.RequestDeadline));
        services.AddSingleton(provider => new HealthService(
            host,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = NextAndPublishStreamHandler.MaxRequestFrameBytes;
            grpc.IgnoreUnknownServices = true; // Other paths belong to REST, which says what it has there.
        });
        services.AddGrpcReflection();
    }

    public static void MapEndpoints(IEndpointRouteBuilder routes)
    {
        // What a call needs on its names, GrpcFrontEnd sees to.
        // Messages have their own limit: that of bodies would end a call without saying why.
        routes
            .MapGrpcService<SequencesService>()
            .RequirePermission(Permission.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes
            .MapGrpcService<TopicsService>()
            .RequirePermission(Permission.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes
            .MapGrpcService<RegistersService>()
            .RequirePermission(Permission.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes
            .MapGrpcService<ClusterService>()
            .RequirePermission(Permission.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes.MapGrpcService<HealthService>().AllowUnauthenticated();
        routes.MapGrpcReflectionService().AllowUnauthenticated();
    }
}
