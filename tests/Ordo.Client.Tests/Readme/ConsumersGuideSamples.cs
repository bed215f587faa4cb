using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.Client.Tests.Readme;

/// <summary>The samples in the guide to consumers. Each region must match its code block exactly.</summary>
internal static class ConsumersGuideSamples
{
    public static void RegisterConsumer(WebApplicationBuilder builder)
    {
        #region Register a consumer
        var options = new TopicConsumerOptions { DeadLetterTopic = "orders.failed" };
        builder.Services.AddOrdoClient().AddOrdoConsumer<BillingHandler>("orders", "billing", options);
        #endregion
    }

    #region Handler
    public sealed class BillingHandler(IOrdoClient client, IHeldLock held) : ITopicMessageHandler
    {
        public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            var bills = client.GetTopic("bills").WithFence(held.Fence);
            var key = $"bill-{message.Text}"; // Each message is the ID of an order.
            await bills.PublishAsync(message.Text, idempotencyKey: key, cancellationToken: cancellationToken);
        }
    }
    #endregion

    public static async Task PublishWithHeadersAsync(IOrdoClient client, byte[] json)
    {
        #region Headers
        var headers = new Dictionary<string, string> { ["tenant"] = "acme" };
        await client.GetTopic("orders").PublishAsync(new NewMessage(json, "application/json") { Headers = headers });
        #endregion
    }
}
