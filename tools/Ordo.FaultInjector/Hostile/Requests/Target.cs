using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

/// <summary>An operation or a port, with a function that encodes a request for it.</summary>
internal sealed record Target(string Name, Func<FieldValues, Payload> Encode)
{
    public static IEnumerable<Target> List(string openApi) =>
        [.. GrpcTargets.List(), .. HttpTargets.List(openApi), .. ZooKeeperTargets.List(), .. ListPorts()];

    /// <summary>Lists connections that stop at some stage of their setup, or continue with garbage.</summary>
    private static IEnumerable<Target> ListPorts()
    {
        byte[] tlsRecordHeader = [0x16, 3, 1, 0x3F, 0xFF];
        (string Name, Func<Ports, int> Select)[] ports =
        [
            ("api", member => member.Api),
            ("zk", member => member.ZooKeeper),
            ("peer", member => member.Peer),
        ];
        foreach (var (name, select) in ports)
        {
            yield return Create($"{name}.tcp", select, usesTls: false, []);
            yield return Create($"{name}.handshake", select, usesTls: false, tlsRecordHeader);
            yield return Create($"{name}.tls", select, usesTls: true, []);
        }

        yield return Create("zk.srvr", member => member.ZooKeeper, usesTls: true, [.. "srvr"u8]);

        static Target Create(string name, Func<Ports, int> port, bool usesTls, byte[] start) =>
            new($"port.{name}", values => new PortPayload(
                [.. start, .. values.CreateUnknownGroups([0], [1])],
                port,
                usesTls
            ));
    }
}

/// <summary>An encoded request, which can be sent any number of times.</summary>
internal abstract record Payload(byte[] Bytes)
{
    public bool HasSameContent(Payload other) =>
        Bytes.AsSpan().SequenceEqual(other.Bytes) && this == other with { Bytes = Bytes };
}

/// <param name="IsStream">Whether one call may carry the bytes many times.</param>
internal sealed record HttpPayload(
    byte[] Bytes,
    HttpMethod Method,
    string Url,
    string? ContentType,
    bool IsStream = false
) : Payload(Bytes);

/// <param name="Session">The session to resume before the request, or null to open one.</param>
internal sealed record ZooKeeperPayload(byte[] Bytes, ConnectRequest? Session = null) : Payload(Bytes);

internal sealed record PortPayload(byte[] Bytes, Func<Ports, int> SelectPort, bool UsesTls) : Payload(Bytes);

internal sealed record HostileRequest(string Role, Payload Payload);
