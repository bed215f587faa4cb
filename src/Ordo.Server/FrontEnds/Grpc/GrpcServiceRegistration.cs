using Grpc.AspNetCore.Server.Model;
using Grpc.Health.V1;
using Grpc.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Ordo.Server.Grpc;

/// <summary>Registers the gRPC services of the API port: all operations, health checking and reflection.</summary>
internal static class GrpcServiceRegistration
{
    public static void AddServices(IServiceCollection services)
    {
        services.AddSingleton<OperationService>();
        services.AddSingleton<IServiceMethodProvider<OperationService>, OperationMethodProvider>();
        services.AddSingleton<HealthService>();
        services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = RequestStream.MaxRequestFrameBytes;
            grpc.IgnoreUnknownServices = true; // The REST front end answers all other paths.
        });

        // List the services for gRPC reflection explicitly. AddGrpcReflection finds only services that derive from a
        // generated base class, and Ordo's services do not.
        ServiceDescriptor[] descriptors =
        [
            .. Operation.Services,
            Health.Descriptor,
            global::Grpc.Reflection.V1.ServerReflection.Descriptor,
            global::Grpc.Reflection.V1Alpha.ServerReflection.Descriptor,
        ];
        services.AddSingleton(new ReflectionServiceImpl(descriptors));
        services.AddSingleton(new ReflectionV1ServiceImpl(descriptors));
    }

    public static void MapEndpoints(IEndpointRouteBuilder routes)
    {
        // The endpoint only authenticates the caller. The operation checks the permission later, because the name of
        // the sequence, topic or lock is in the gRPC message, which has not been read yet.
        // Kestrel's body size limit is disabled, because it would end a long stream without a gRPC status. Each message
        // still has a size limit.
        var noBodyLimit = new DisableRequestSizeLimitAttribute();
        routes
            .MapGrpcService<OperationService>()
            .RequirePermission(Permission.None, MayBeLocalRead)
            .WithMetadata(noBodyLimit);
        routes.MapGrpcService<HealthService>().AllowAnonymous().WithMetadata(noBodyLimit);
        routes.MapGrpcService<ReflectionServiceImpl>().AllowAnonymous().WithMetadata(noBodyLimit);
        routes.MapGrpcService<ReflectionV1ServiceImpl>().AllowAnonymous().WithMetadata(noBodyLimit);
    }

    /// <summary>
    /// Returns whether the operation supports reads without a quorum. Whether the client requested such a read is
    /// unknown until the message is parsed. If the client did not, the operation waits for a quorum later.
    /// </summary>
    private static bool MayBeLocalRead(HttpContext context) =>
        context.GetEndpoint()!.Metadata.GetMetadata<Operation>() is { SupportsLocalReads: true };
}
