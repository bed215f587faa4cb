namespace Ordo.Server.Runtime;

/// <summary>Converts between timeouts and the deadlines of gRPC calls.</summary>
#pragma warning disable RS0030 // grpc-dotnet defines a deadline as a time on the system clock.
internal static class GrpcDeadline
{
    public static DateTime After(TimeSpan timeout) => DateTime.UtcNow + timeout;

    public static TimeSpan GetRemainingTime(DateTime deadline) => deadline - DateTime.UtcNow;
}
#pragma warning restore RS0030
