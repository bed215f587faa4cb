using Microsoft.Extensions.Configuration;
using OpenTelemetry.Resources;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Server.Metrics;

/// <summary>The collector of OpenTelemetry that a member of a process of its own tells everything.</summary>
/// <remarks>The setting says where it is, or else the variable that the standard names for it. All the rest (protocol,
/// headers, intervals, sampling) the library reads from such variables itself.</remarks>
internal static class Collector
{
    private const string Prefix = "OTEL_";
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string Disabled = "OTEL_SDK_DISABLED";

    /// <summary>Where it is; empty for none.</summary>
    public static string EndpointOf(OrdoMemberOptions options) =>
        bool.TryParse(Environment.GetEnvironmentVariable(Disabled), out var isDisabled) && isDisabled ? ""
        : options.Otlp.Length > 0 ? options.Otlp
        : Environment.GetEnvironmentVariable(Endpoint) ?? "";

    /// <summary>What the library is to read.</summary>
    public static void Configure(IConfigurationBuilder configuration, string endpoint)
    {
        var variables = new ConfigurationBuilder()
            .AddEnvironmentVariables()
            .Build()
            .AsEnumerable()
            .Where(variable => variable.Key.StartsWith(Prefix, StringComparison.Ordinal) && variable.Key != Endpoint);
        configuration.AddInMemoryCollection([.. variables, new(Endpoint, endpoint)]);
    }

    /// <summary>Who tells: the member by its address, unless the variables say otherwise.</summary>
    public static void Describe(ResourceBuilder resource, OrdoMemberOptions options) =>
        resource
            .AddService(
                "ordo",
                serviceVersion: ProductVersion.Text,
                serviceInstanceId: $"{Ports.HostOf(options.Self)}:{options.Self.ApiPort}"
            )
            .AddEnvironmentVariableDetector();
}
