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
internal static class GrpcFaces
{
    public static void Add(IServiceCollection services, MemberHost host, OrdoMemberOptions options)
    {
        var requests = new MemberRequests(host, options.Deadline);
        services.AddSingleton(provider => new SequencesFace(
            requests,
            options.Deadline,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddSingleton(provider => new TopicsFace(
            provider.GetRequiredService<SequencesFace>(),
            requests,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddSingleton(new RegistersFace(requests));
        services.AddSingleton(new ClusterFace(host, options.Member, options.Deadline));
        services.AddSingleton(provider => new HealthFace(
            host,
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        ));
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = NextStream.MaxFrameBytes;
            grpc.IgnoreUnknownServices = true; // Other paths belong to REST, which says what it has there.
        });
        services.AddGrpcReflection();
    }

    public static void Map(IEndpointRouteBuilder routes)
    {
        // What a call needs on its names, MemberRequests sees to.
        // Messages have their own limit: that of bodies would end a call without saying why.
        routes
            .MapGrpcService<SequencesFace>()
            .NeedsRight(Right.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes.MapGrpcService<TopicsFace>().NeedsRight(Right.None).WithMetadata(new DisableRequestSizeLimitAttribute());
        routes
            .MapGrpcService<RegistersFace>()
            .NeedsRight(Right.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes
            .MapGrpcService<ClusterFace>()
            .NeedsRight(Right.None)
            .WithMetadata(new DisableRequestSizeLimitAttribute());
        routes.MapGrpcService<HealthFace>().IsOpen();
        routes.MapGrpcReflectionService().IsOpen();
    }
}
