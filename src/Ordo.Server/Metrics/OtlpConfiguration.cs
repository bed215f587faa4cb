using Microsoft.Extensions.Configuration;
using OpenTelemetry.Resources;
using Ordo.Primitives;
using Ordo.Server.Options;

namespace Ordo.Server.Metrics;

/// <summary>The collector of OpenTelemetry that a member of a process of its own tells everything.</summary>
/// <remarks>The setting says where it is, or else the variable that the standard names for it. All the rest (protocol,
/// headers, intervals, sampling) the library reads from such variables itself.</remarks>
internal static class OtlpConfiguration
{
    private const string EnvironmentVariablePrefix = "OTEL_";
    private const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string SdkDisabledVariable = "OTEL_SDK_DISABLED";

    /// <summary>Where it is; empty for none.</summary>
    public static string GetEndpoint(OrdoMemberOptions options) =>
        bool.TryParse(Environment.GetEnvironmentVariable(SdkDisabledVariable), out var isDisabled) && isDisabled ? ""
        : options.OtlpEndpoint.Length > 0 ? options.OtlpEndpoint
        : Environment.GetEnvironmentVariable(EndpointVariable) ?? "";

    /// <summary>What the library is to read.</summary>
    public static void Configure(IConfigurationBuilder configuration, string endpoint)
    {
        var variables = new ConfigurationBuilder()
            .AddEnvironmentVariables()
            .Build()
            .AsEnumerable()
            .Where(variable =>
                variable.Key.StartsWith(EnvironmentVariablePrefix, StringComparison.Ordinal)
                && variable.Key != EndpointVariable
            );
        configuration.AddInMemoryCollection([.. variables, new(EndpointVariable, endpoint)]);
    }

    /// <summary>Who tells: the member by its address, unless the variables say otherwise.</summary>
    public static void ConfigureResource(ResourceBuilder resource, OrdoMemberOptions options) =>
        resource
            .AddService(
                "ordo",
                serviceVersion: ProductVersion.InformationalVersion,
                serviceInstanceId: $"{KestrelSetup.FormatHost(options.SelfMemberEntry)}:{options.SelfMemberEntry.ApiPort}"
            )
            .AddEnvironmentVariableDetector();
}
