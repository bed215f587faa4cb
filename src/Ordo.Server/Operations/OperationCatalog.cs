using System.Reflection;
using Google.Protobuf.Reflection;

namespace Ordo.Server.Operations;

/// <summary>Lists all operations. Each is a public static field of one of the feature classes.</summary>
internal static class OperationCatalog
{
    private static readonly Type[] Features =
    [
        typeof(SequenceOperations),
        typeof(SessionOperations),
        typeof(RegisterOperations),
        typeof(TopicOperations),
        typeof(MessageOperations),
        typeof(CheckpointOperations),
        typeof(LeaseOperations),
        typeof(LockOperations),
        typeof(TreeOperations),
        typeof(ClusterOperations),
        typeof(BackupOperations),
        typeof(AccessOperations),
    ];

    public static IReadOnlyList<Operation> All { get; } =
    [
        .. Features
            .SelectMany(feature => feature.GetFields(BindingFlags.Public | BindingFlags.Static))
            .Select(field => field.GetValue(null))
            .OfType<Operation>(),
    ];

    public static IReadOnlyList<ServiceDescriptor> Services { get; } =
    [.. All.Select(operation => operation.Rpc.Service).Distinct()];

    private static Dictionary<string, Operation> ByPath { get; } = All.ToDictionary(operation => operation.Path);

    /// <summary>Finds the operation with a gRPC path such as <c>/ordo.v1.Sequences/Next</c>.</summary>
    public static Operation? Find(string path) => ByPath.GetValueOrDefault(path);
}
