namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>A member with TLS, the sequence <c>invoices</c>, and the user <c>shop</c>, who may write.</summary>
internal sealed class SecuredMember : IAsyncDisposable
{
    private const string AdminToken = "the-token-of-the-first-admin";

    private readonly int _port = MemberPorts.AllocateBasePort(1);
    private TestChildProcess? _process;

    /// <summary>Contains <c>ca.pem</c>, <c>shop.pem</c> and <c>shop.key</c>.</summary>
    public TemporaryFolder Folder { get; } = new();

    public string Url => $"https://127.0.0.1:{_port}";

    /// <summary>Returns a connection string with the user's token.</summary>
    public async Task<string> StartAsync()
    {
        await RunOrdoAsync("certs", "create", "--out", ".");
        await RunOrdoAsync("certs", "create", "--out", ".", "--user", "shop");
        var peerPort = _port + 2;
        File.WriteAllText(
            Folder["ordo.json"],
            $$"""
            {
              "cluster": {
                "members": [
                  { "id": 1, "address": "127.0.0.1", "apiPort": {{_port}}, "peerPort": {{peerPort}}, "data": "data" }
                ]
              },
              "tls": { "certificate": "member.pem", "key": "member.key", "ca": "ca.pem" },
              "access": { "adminToken": "{{AdminToken}}" }
            }
            """
        );
        _process = TestChildProcess.StartOrdo(Folder.Path, "serve", "--member", "1");
        await RunOrdoAsync("cluster", "init");
        await RunOrdoAsync("seq", "create", "invoices", "--format", "INV-{id}");
        var token = await RunOrdoAsync("user", "create", "shop", "--write", "");
        return $"Endpoints={Url};Token={Assert.Single(token)}";
    }

    public async Task<IReadOnlyList<string>> RunOrdoAsync(params IReadOnlyList<string> arguments)
    {
        var environment = new Dictionary<string, string>
        {
            ["ORDO_SERVER"] = Url,
            ["ORDO_TOKEN"] = AdminToken,
            ["ORDO_CA"] = "ca.pem",
        };
        return (
            await TestChildProcess.RunAsync(Folder.Path, Repository.OrdoExecutablePath, arguments, environment)
        ).AssertSuccess();
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
        }

        Folder.Dispose();
    }
}
