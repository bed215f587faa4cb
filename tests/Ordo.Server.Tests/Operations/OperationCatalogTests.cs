using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Operations;

namespace Ordo.Server.Tests.Operations;

public sealed class OperationCatalogTests
{
    /// <summary>
    /// All RPCs in the .proto files. The list comes from reflection, so tests can use it to check the server's
    /// operation catalog.
    /// </summary>
    internal static IEnumerable<MethodDescriptor> AllRpcs =>
        typeof(SequenceService)
            .Assembly.GetExportedTypes()
            .Select(type => type.GetProperty("Descriptor")?.GetValue(null))
            .OfType<ServiceDescriptor>()
            .SelectMany(service => service.Methods);

    [Fact]
    public void Every_rpc_has_exactly_one_operation() =>
        Assert.Equal(
            AllRpcs.Select(rpc => rpc.FullName).Order(),
            OperationCatalog.All.Select(operation => operation.Rpc.FullName).Order()
        );

    [Fact]
    public void Every_rpc_except_Execute_has_a_route() =>
        Assert.Equal(
            ["ordo.v1.SessionService.Execute"],
            AllRpcs.Except(RouteCatalog.All.Select(route => route.Operation.Rpc)).Select(rpc => rpc.FullName)
        );

    [Fact]
    public void Every_operation_has_the_message_types_and_streams_of_its_rpc() =>
        Assert.All(OperationCatalog.All, operation =>
        {
            var shape = operation.Rpc switch
            {
                { IsClientStreaming: true } => typeof(DuplexOperation<,>),
                { IsServerStreaming: true } => typeof(ServerStreamOperation<,>),
                _ => typeof(UnaryOperation<,>),
            };
            Assert.IsAssignableFrom(
                shape.MakeGenericType(operation.Rpc.InputType.ClrType, operation.Rpc.OutputType.ClrType),
                operation
            );
        });
}
