using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Aspire.Hosting;

namespace Aspire.Hosting;

/// <summary>Adds Ordo clusters to an Aspire application.</summary>
public static class OrdoResourceBuilderExtensions
{
    /// <summary>
    /// Adds a cluster that runs on this machine and keeps its data between runs. The resource is healthy while all
    /// members are ready. In publish mode, this method adds a connection string that the deployer supplies instead.
    /// </summary>
    /// <remarks>
    /// The resource fails to start if the <c>ordo</c> program is missing or a port is in use. Relative paths start at
    /// the AppHost's project directory. The members send their metrics and traces to the dashboard.
    /// </remarks>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">
    /// The name of the resource and of its connection string. <c>AddOrdoClient()</c> reads the one named <c>ordo</c>.
    /// </param>
    /// <param name="members">The number of members, from 1 to 9. It cannot change after the first start.</param>
    /// <param name="basePort">
    /// A number from 1 to 65,000. The ports of member N start at this number + 10 * N. The default is 7400 for the name
    /// <c>ordo</c>, and is derived from the name otherwise. It cannot change after the first start.
    /// </param>
    /// <param name="dataDirectory">The directory for the cluster's data. The default is <c>ordo-data/NAME</c>.</param>
    /// <param name="programPath">
    /// The path of the <c>ordo</c> executable or of <c>ordo.dll</c>. The default is the local .NET tool
    /// <c>Ordo.Cli</c>, then <c>ordo</c> in <c>PATH</c>, and then the global .NET tool.
    /// </param>
    /// <returns>The resource's builder, which you can pass to <c>WithReference</c> and <c>WaitFor</c>.</returns>
    /// <exception cref="ArgumentException">
    /// The name is invalid, a number is out of range, or another resource already has the port of a member.
    /// </exception>
    public static IResourceBuilder<OrdoResource> AddOrdo(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int members = 3,
        int? basePort = null,
        string? dataDirectory = null,
        string? programPath = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.ExecutionContext.IsPublishMode)
        {
            return AddDeployedCluster(builder, name);
        }

        var ports = new MemberPorts(name, members, basePort ?? MemberPorts.GetDefaultBasePort(name));
        ports.EnsureNotUsedBy(builder.Resources);
        var program = OrdoProgram.Find(builder.AppHostDirectory, programPath);
        var data = Path.GetFullPath(dataDirectory ?? Path.Combine("ordo-data", name), builder.AppHostDirectory);

        var cluster = builder
            .AddResource(new OrdoResource(name, program.Command, builder.AppHostDirectory))
            .WithArgs(program.Arguments)
            .WithArgs("up", "--members", $"{members}", "--base-port", $"{ports.BasePort}", "--data", data)
            .OnBeforeResourceStarted(
                async (_, starting, cancellationToken) =>
                {
                    program.EnsureFound();
                    var clock = starting.Services.GetService<TimeProvider>() ?? TimeProvider.System;
                    await ports.WaitUntilFreeAsync(clock, cancellationToken).ConfigureAwait(false);
                }
            );
        AddMemberEndpoints(cluster, ports);
        AddTelemetry(cluster);
        return cluster.WithUrlForEndpoint("member-1", url => url.DisplayText = "Console");
    }

    private static void AddTelemetry(IResourceBuilder<OrdoResource> cluster) =>
        cluster
            .WithOtlpExporter()
            .WithEnvironment(context =>
            {
                // Aspire would give all members one instance ID, which would mix up their metrics.
                context.EnvironmentVariables.Remove("OTEL_RESOURCE_ATTRIBUTES");

                // Aspire's sampler would also record the calls of requests that the application has filtered out.
                context.EnvironmentVariables.Remove("OTEL_TRACES_SAMPLER");
            });

    private static void AddMemberEndpoints(IResourceBuilder<OrdoResource> cluster, MemberPorts ports)
    {
        var connectionString = new ReferenceExpressionBuilder();
        foreach (var (index, port) in ports.ApiPorts.Index())
        {
            // The members listen on these fixed ports themselves, so Aspire must not put its proxy there.
            var endpoint = $"member-{index + 1}";
            cluster.WithHttpEndpoint(port: port, targetPort: port, name: endpoint, isProxied: false);
            cluster.WithHttpHealthCheck("/health/ready", endpointName: endpoint);
            if (index > 0)
            {
                cluster.WithUrlForEndpoint(endpoint, url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly);
                connectionString.AppendLiteral(",");
            }

            connectionString.Append($"{cluster.GetEndpoint(endpoint)}");
        }

        cluster.Resource.ConnectionStringExpression = connectionString.Build();
    }

    /// <summary>
    /// Adds only a connection string to the model. The returned resource forwards to it and is not published itself.
    /// </summary>
    private static IResourceBuilder<OrdoResource> AddDeployedCluster(
        IDistributedApplicationBuilder builder,
        string name
    )
    {
        var supplied = builder.AddConnectionString(name).Resource;
        return builder.CreateResourceBuilder(
            new OrdoResource(name, OrdoProgram.CommandName, builder.AppHostDirectory)
            {
                ConnectionStringExpression = supplied.ConnectionStringExpression,
            }
        );
    }
}
