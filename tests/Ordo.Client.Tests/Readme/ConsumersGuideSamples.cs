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

    public sealed record Order(string Id, DateOnly Date, string? InvoiceNumber);

    public interface IShopDatabase
    {
        Task<Order> GetOrderAsync(string id);

        Task SaveInvoiceAsync(string orderId, string number);
    }

    #region Handler
    public sealed class BillingHandler(IOrdoClient client, IHeldLock held, IShopDatabase db) : ITopicMessageHandler
    {
        public async Task HandleAsync(TopicMessage message, CancellationToken cancellationToken)
        {
            var order = await db.GetOrderAsync(message.Text); // Each message is the ID of an order.
            if (order.InvoiceNumber is null)
            {
                var invoices = client.GetSequence("invoices").WithFence(held.Fence);
                var key = $"order-{order.Id}";
                var invoice = await invoices.NextNumberAsync(order.Date, key, cancellationToken: cancellationToken);
                await db.SaveInvoiceAsync(order.Id, invoice.Number);
            }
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
