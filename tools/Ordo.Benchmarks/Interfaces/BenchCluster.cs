using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Benchmarks.Comparison;
using Ordo.Client;
using Ordo.TestKit;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Interfaces;

/// <summary>Three members, of which the first is the leader. The cluster also owns its clients.</summary>
/// <param name="isSecured">Whether the cluster has TLS, and the callers are a user who is not an admin.</param>
internal sealed class BenchCluster(Inputs inputs, bool isSecured) : ResourceOwner
{
    private const string User = "bench";

    private readonly Dictionary<string, string> _cliEnvironment = [];
    private OrdoServeCluster _members = null!;

    public Inputs Inputs => inputs;

    public string[] Endpoints { get; private set; } = [];

    public string? Token { get; private set; }

    public string? CaPath => isSecured ? GetFile("certs/ca.pem") : null;

    /// <summary>A client with all permissions, which prepares the data.</summary>
    public IOrdoClient Admin { get; private set; } = null!;

    /// <summary>Returns the path of a file in the directory in which the CLI runs.</summary>
    public string GetFile(string name) => Path.Combine(_members.WorkingDirectory, name);

    /// <summary>Starts all members as processes, or the first one in this process.</summary>
    /// <returns>The .NET client of the callers.</returns>
    public async Task<IOrdoClient> StartAsync(bool embedsLeader, CancellationToken stop)
    {
        _members = Own(await OrdoServeCluster.StartAsync(members: 3, membersToStart: 0));
        if (!embedsLeader)
        {
            _members.EnableZooKeeperPorts();
        }

        var scheme = isSecured ? "https" : "http";
        Endpoints = [.. _members.MemberClients.Select(member => $"{scheme}://127.0.0.1:{member.ApiPort}")];
        _cliEnvironment["ORDO_SERVER"] = string.Join(',', Endpoints);
        if (isSecured)
        {
            await ConfigureSecurityAsync();
        }

        foreach (var member in _members.MemberClients.Skip(embedsLeader ? 1 : 0))
        {
            _members.StartMember(member.MemberId);
        }

        var embedded = embedsLeader ? await EmbedLeaderAsync(stop) : null;
        Admin = CreateClient();
        await Admin.Admin.InitializeClusterAsync(cancellationToken: stop);
        await Eventually.TrueAsync("member 1 is the leader", () => TryTransferLeaderAsync(stop));
        if (isSecured)
        {
            await RunCliAsync($"user create {User} --write  --backup --save-token token");
            Token = _cliEnvironment["ORDO_TOKEN"] = (await File.ReadAllTextAsync(GetFile("token"), stop)).Trim();
        }

        return embedded ?? CreateClient();
    }

    /// <summary>Runs the CLI, and returns its output.</summary>
    /// <remarks>Each space ends an argument, so two spaces enclose an empty one.</remarks>
    public async Task<IReadOnlyList<string>> RunCliAsync(string arguments, string? outputFile = null)
    {
        string[] redirection = outputFile is null ? [] : ["/bin/sh", "-c", "exec \"$@\" > \"$0\"", outputFile];
        string[] command = [.. redirection, Repository.OrdoExecutablePath, .. arguments.Split(' ')];
        var result = await TestChildProcess.RunAsync(
            _members.WorkingDirectory,
            command[0],
            command[1..],
            _cliEnvironment
        );
        return result.AssertSuccess();
    }

    public HttpClient CreateHttpClient()
    {
        var handler = Own(new SocketsHttpHandler { SslOptions = CreateTlsOptions(), UseProxy = false });
        var http = Own(new HttpClient(handler) { BaseAddress = new Uri($"{Endpoints[0]}/v1/") });
        http.DefaultRequestHeaders.Authorization = Token is null ? null : new("Bearer", Token);
        return http;
    }

    public async Task<ZkConnection> ConnectZooKeeperAsync()
    {
        var port = _members.GetMemberClient(1).ZooKeeperPort;
        var session = Own(await ZkConnection.ConnectAsync(port, tls: CreateTlsOptions()));
        if (isSecured)
        {
            (await session.SendAsync(ZkRequest.Auth("digest", $"{User}:{Token}"))).EnsureSuccess();
        }

        return session;
    }

    /// <summary>The transfer fails while the first member is still catching up.</summary>
    private async Task<bool> TryTransferLeaderAsync(CancellationToken stop)
    {
        try
        {
            return await Admin.Admin.TransferLeaderAsync(1, stop) == 1;
        }
        catch (OrdoException)
        {
            return false;
        }
    }

    private OrdoClient CreateClient() =>
        Own(
            new OrdoClient(
                new()
                {
                    Endpoints = [.. Endpoints],
                    Token = Token,
                    CaCertificate = CaPath,
                    Timeout = ComparedSystem.RequestTimeout,
                }
            )
        );

    private SslClientAuthenticationOptions? CreateTlsOptions()
    {
        if (CaPath is null)
        {
            return null;
        }

        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(CaPath);
        return new() { TargetHost = "127.0.0.1", CertificateChainPolicy = policy };
    }

    private async Task ConfigureSecurityAsync()
    {
        await RunCliAsync("certs create --out certs --host 127.0.0.1");
        Token = _cliEnvironment["ORDO_TOKEN"] = RandomNumberGenerator.GetHexString(40);
        _cliEnvironment["ORDO_CA"] = CaPath!;
        _members.SetConfigSection("access", new() { ["adminToken"] = Token });
        _members.SetConfigSection(
            "tls",
            new()
            {
                ["certificate"] = GetFile("certs/member.pem"),
                ["key"] = GetFile("certs/member.key"),
                ["ca"] = CaPath,
            }
        );
    }

    private async Task<IOrdoClient> EmbedLeaderAsync(CancellationToken stop)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = _members.WorkingDirectory });
        var settings = await File.ReadAllTextAsync(GetFile("ordo.json"), stop);
        using var section = new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Ordo": {{settings}} }"""));
        builder.Configuration.AddJsonStream(section);
        builder.Configuration["Ordo:member"] = "1";
        var host = Own(builder.AddOrdoMember().Build());
        await host.StartAsync(stop);
        return host.Services.GetRequiredService<IOrdoClient>();
    }
}
