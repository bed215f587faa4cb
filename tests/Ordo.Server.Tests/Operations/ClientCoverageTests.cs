using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Ordo.Client;
using Ordo.Server.Features;

namespace Ordo.Server.Tests.Operations;

public sealed class ClientCoverageTests
{
    /// <summary>
    /// Lists the RPCs that the client library does not call. Each one maps to the RPC that the library calls instead.
    /// </summary>
    private static readonly Dictionary<string, string> Equivalents = new()
    {
        // The client renews all of its leases with one request.
        ["LeaseService.KeepAlive"] = "LeaseService.BatchKeepAlive",
        // The client sends a release and a group as items of its request stream.
        ["LockService.ReleaseLock"] = "SessionService.Execute",
        ["SessionService.NextGroup"] = "SessionService.Execute",
        // Only the CLI and the console need reports, files of numbers and this preview.
        ["AuditService.ListAuditRecords"] = "TopicService.ReadMessages",
        ["RegisterService.CheckNumbers"] = "RegisterService.ListEntries",
        ["RegisterService.GetReport"] = "RegisterService.GetPeriod",
        ["SequenceService.PreviewAdvance"] = "SequenceService.GetSequence",
    };

    [Fact]
    public void Client_calls_every_operation_or_its_equivalent()
    {
        var called = FindCalledRpcs();
        var unused = OperationCatalog
            .All.Select(operation => $"{operation.Rpc.Service.Name}.{operation.Rpc.Name}")
            .Except(called);
        Assert.Equal(Equivalents.Keys.Order(StringComparer.Ordinal), unused.Order(StringComparer.Ordinal));
        Assert.All(Equivalents.Values, equivalent => Assert.Contains(equivalent, called));
    }

    /// <summary>Lists the methods of generated stubs that the compiled client refers to, as "Service.Method".</summary>
    private static HashSet<string> FindCalledRpcs()
    {
        using var assembly = new PEReader(File.OpenRead(typeof(OrdoClient).Assembly.Location));
        var metadata = assembly.GetMetadataReader();
        var rpcs = new HashSet<string>();
        foreach (var member in metadata.MemberReferences.Select(metadata.GetMemberReference))
        {
            if (member.Parent.Kind != HandleKind.TypeReference)
            {
                continue;
            }

            var type = metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name);
            if (type.EndsWith("Client", StringComparison.Ordinal))
            {
                var method = metadata.GetString(member.Name).Replace("Async", "", StringComparison.Ordinal);
                rpcs.Add($"{type[..^"Client".Length]}.{method}");
            }
        }

        return rpcs;
    }
}
