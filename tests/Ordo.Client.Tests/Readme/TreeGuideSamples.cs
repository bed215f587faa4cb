using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Client.Tests.Readme;

/// <summary>The samples in the guide to the tree. Each region must match its code block exactly.</summary>
internal static class TreeGuideSamples
{
    public static async Task WriteAsync(IOrdoClient client)
    {
        #region Write
        await client.GetNode("/shop/Mail/Host").CreateAsync("smtp1"u8.ToArray(), new() { CreateParents = true });

        if (await client.GetNode("/shop/Mail/Host").GetAsync() is { } node)
        {
            await client.GetNode(node.Path).UpdateAsync("smtp2"u8.ToArray(), expectedVersion: node.Metadata.Version);
        }
        #endregion
    }

    public static async Task CommitAsync(IOrdoClient client)
    {
        #region Commit
        await client.CommitAsync([
            NodeOperation.Update("/shop/Mail/Host", "smtp3"u8.ToArray(), expectedVersion: 1),
            NodeOperation.Create("/shop/Mail/Port", "587"u8.ToArray()),
        ]);
        #endregion
    }

    public static async Task RegisterAsync(IOrdoClient client)
    {
        #region Register
        var options = new NodeOptions { Sequential = true, CreateParents = true };
        await using var node = await client
            .GetNode("/workers/w-")
            .CreateEphemeralAsync("10.0.0.7"u8.ToArray(), options);
        await ServeAsync(node.Lost);
        #endregion
    }

    public static async Task WatchAsync(IOrdoClient client)
    {
        #region Watch
        await foreach (NodeChangeSet item in client.GetNode("/workers").WatchAsync(recursive: true))
        {
            if (item.Missed)
            {
                var nodes = await client.GetNode("/workers").GetSubtreeAsync();
                Console.WriteLine($"Nodes: {string.Join(", ", nodes.Select(node => node.Path))}");
            }

            foreach (NodeChange change in item.Changes)
            {
                Console.WriteLine($"{change.Kind}: {change.Path}");
            }
        }
        #endregion
    }

    public static async Task ConfigureAsync(WebApplicationBuilder builder)
    {
        #region Configure
        await using var client = new OrdoClient(builder.Configuration.GetSection("Ordo").Get<OrdoClientOptions>());
        builder.Configuration.AddOrdoTree(client, "/shop");
        builder.Services.Configure<MailOptions>(builder.Configuration.GetSection("Mail"));
        await builder.Build().RunAsync();
        #endregion
    }

    private static Task ServeAsync(CancellationToken lost) => Task.Delay(Timeout.Infinite, lost);

    internal sealed class MailOptions
    {
        public string Host { get; set; } = "";
    }
}
