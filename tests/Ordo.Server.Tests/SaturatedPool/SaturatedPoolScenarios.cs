using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.DistributedLock;
using Ordo.Server.Tests.ClientContract;
using Ordo.Testing;

namespace Ordo.Server.Tests.SaturatedPool;

/// <summary>The applications that <see cref="SaturatedPoolTests"/> starts. Each runs on the main thread.</summary>
internal sealed class SaturatedPoolScenarios(string endpoint)
{
    /// <summary>It is longer than the 127 bytes whose length HTTP/2 encodes in one byte.</summary>
    public static readonly string Token = new('t', 150);

    public static void LoseEmbeddedLocks()
    {
        var client = OrdoTestMember.StartAsync().Result.Client;
        var options = new LockOptions { Ttl = TimeSpan.FromSeconds(3) };
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(client).AddOrdoLeaderService<Leader>("leader", options);
        builder.Build().Start();
        var handle = new OrdoDistributedSynchronizationProvider(client, options).CreateLock("job").Acquire();
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(handle.HandleLostToken);
        var leaderStopping = Leader.Started.Task.Result;

        using var blocked = new BlockedThreadPool();
        linked.Token.WaitHandle.WaitOne();
        leaderStopping.WaitHandle.WaitOne();
    }

    public void HoldLockUntilLost()
    {
        var held = CreateClient().GetLock("job").AcquireAsync().Result;
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(held.Lost);

        using var blocked = new BlockedThreadPool();
        Console.WriteLine(held.LeaseId);
        linked.Token.WaitHandle.WaitOne();
    }

    public void CallSynchronously()
    {
        var client = CreateClient();
        var provider = new OrdoDistributedSynchronizationProvider(client);
        Task.WaitAll(Enumerable.Range(0, 100).Select(caller => Task.Run(() => Call(caller))));

        void Call(int caller)
        {
            using var handle = caller % 2 == 0 ? provider.CreateLock($"job-{caller % 10}").Acquire() : null;
            using var configuration = new ConfigurationManager();
            configuration.AddOrdoTree(client, "/");
        }
    }

    public void RunLockContract()
    {
        var rival = CreateClient();
        var tests = typeof(LockContractTests)
            .GetMethods()
            .Where(method => method.IsDefined(typeof(FactAttribute), inherit: false))
            .Select(method => (Task)method.Invoke(new Contract(rival, CreateClient()), parameters: null)!)
            .ToArray();
        Assert.NotEmpty(tests);

        // Each blockage outlasts the default timeouts for connecting and for stalls. The free periods grow, so that
        // a slow machine finishes too.
        var freePeriod = TimeSpan.FromMilliseconds(10);
        while (!Task.WaitAll(tests, freePeriod))
        {
            using var blocked = new BlockedThreadPool();
            Thread.Sleep(TimeSpan.FromSeconds(2.5));
            freePeriod *= 2;
        }
    }

    private OrdoClient CreateClient() =>
        new(
            new OrdoClientOptions
            {
                Endpoints = { endpoint },
                Token = Token,
                CaCertificate = "certificate.pem",
            }
        );

    private sealed class Contract(IOrdoClient rival, OrdoClient client) : LockContractTests(rival, client);

    private sealed class Leader : BackgroundService
    {
        public static TaskCompletionSource<CancellationToken> Started { get; } = new();

        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Started.TrySetResult(stoppingToken);
            return Task.CompletedTask;
        }
    }
}
