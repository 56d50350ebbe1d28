using LockService.Client;
using OpenTelemetry;
using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

builder.Services.AddLockService(builder.Configuration.GetSection("LockService"));
builder.Services.AddQueueConsumer<OrderMail, OrderMailHandler>(OrderMail.Queue, new() { Concurrency = 4 });
builder.Services.AddHostedService<Cleanup>();
builder.Services.AddHealthChecks().AddCheck<LockServiceHealthCheck>("lockservice");

builder.Services.AddSingleton<OrderStore>();
builder.Services.AddScoped<Checkout>();
builder.Services.AddScoped<Mailer>();
builder.Services.AddEndpointsApiExplorer().AddSwaggerGen();

OpenTelemetryBuilder telemetry = builder.Services.AddOpenTelemetry();
telemetry.WithTracing(tracing => tracing.AddSource(LockServiceClient.TelemetryName));
telemetry.WithMetrics(metrics => metrics.AddMeter(LockServiceClient.TelemetryName));
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
{
    telemetry.UseOtlpExporter();
}

WebApplication app = builder.Build();
app.UseSwagger().UseSwaggerUI();
app.MapHealthChecks("/health");
app.MapGet("/orders", (OrderStore store) => store.List());
app.MapPost("/carts/{cart:int}/order", PlaceOrderAsync);
app.Run();

static async Task<IResult> PlaceOrderAsync(int cart, string email, Checkout checkout, CancellationToken cancellationToken)
{
    Order? order = await checkout.TryPlaceOrderAsync(cart, email, cancellationToken);
    return order is null ? Results.Conflict("Another request is checking out this cart. Try again.") : Results.Ok(order);
}
