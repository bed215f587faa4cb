using System.Diagnostics;
using Ordo.Client;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Traces requests as an application with OpenTelemetry's SDK does, but exports nothing.</summary>
/// <remarks>
/// Each request runs in a new root span, which stands for a request of ASP.NET Core. That span costs the same whether
/// or not it is sampled, because it has no tags.
/// </remarks>
internal sealed class RequestTracing : IDisposable
{
    private static readonly ActivitySource Application = new("Ordo.Benchmarks");

    private readonly bool _isSampled;
    private readonly ActivityListener _listener;

    public RequestTracing(bool isSampled)
    {
        _isSampled = isSampled;
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source == Application || source.Name == OrdoClientTelemetry.Name,
            Sample = Sample,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public static SendRequest Wrap(SendRequest send) =>
        async caller =>
        {
            using var request = Application.StartActivity("request", ActivityKind.Server);
            return await send(caller);
        };

    public void Dispose() => _listener.Dispose();

    /// <summary>
    /// Decides like the SDK's parent-based sampler. An unsampled root exists to propagate its ID, and has no children.
    /// </summary>
    private ActivitySamplingResult Sample(ref ActivityCreationOptions<ActivityContext> span)
    {
        if (_isSampled)
        {
            return ActivitySamplingResult.AllDataAndRecorded;
        }

        return span.Parent == default ? ActivitySamplingResult.PropagationData : ActivitySamplingResult.None;
    }
}
