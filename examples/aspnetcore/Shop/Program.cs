using LockService.Client;
using OpenTelemetry;
using Shop;

WebApplicationBuilder builder = WebApplication.CreateBuilder(args);

builder.Services.AddLockService(builder.Configuration.GetSection("LockService"));
builder.Services.AddQueueConsumer<InvoiceMail, InvoiceMailHandler>(InvoiceMail.Queue, new() { Concurrency = 4 });
builder.Services.AddHostedService<Cleanup>();
builder.Services.AddHealthChecks().AddCheck<LockServiceHealthCheck>("lockservice");

builder.Services.AddSingleton<InvoiceStore>();
builder.Services.AddScoped<Invoicing>();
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
app.MapGet("/invoices", (InvoiceStore store) => store.List());
app.MapPost("/orders/{order:int}/invoice", IssueAsync);
app.Run();

static async Task<IResult> IssueAsync(int order, string email, Invoicing invoicing, CancellationToken cancellationToken)
{
    Invoice? invoice = await invoicing.TryIssueAsync(order, email, cancellationToken);
    return invoice is null ? Results.Conflict("Another request is invoicing this order. Try again.") : Results.Ok(invoice);
}
