using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.Client;

namespace Invoices;

internal sealed record Payment(long Cents);

/// <summary>The sum of all payments. Every instance of the application has a copy.</summary>
internal sealed class Revenue : IReplicatedState<Payment, long>
{
    public long Cents { get; set; }

    public long Apply(Payment command) => Cents += command.Cents;
}

internal sealed class RevenueSerializer : IReplicaSerializer<Revenue>
{
    public byte[] Serialize(Revenue state) => JsonSerializer.SerializeToUtf8Bytes(state, AppJson.Default.Revenue);

    public Revenue Deserialize(ReadOnlyMemory<byte> data) =>
        JsonSerializer.Deserialize(data.Span, AppJson.Default.Revenue)!;
}

/// <summary>Adds each payment to the revenue. The idempotency key makes a repeated delivery harmless.</summary>
internal sealed class PaymentHandler(IReplica<Revenue> revenue) : ITopicMessageHandler
{
    public Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
    {
        var payment = new Payment(long.Parse(message.Data.Span, CultureInfo.InvariantCulture));
        return revenue.SubmitAsync(payment, $"{message.TopicId}:{message.Offset}", cancellationToken);
    }
}

[JsonSourceGenerationOptions(
    IncludeFields = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    UseStringEnumConverter = true
)]
[JsonSerializable(typeof(Payment))]
[JsonSerializable(typeof(Revenue))]
internal sealed partial class AppJson : JsonSerializerContext;
