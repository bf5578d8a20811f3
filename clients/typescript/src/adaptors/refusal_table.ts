// `make generate` copies this table from src/core/refusal/table.json. Do not edit it.
import type { Table } from "./refusal.js";

export const TABLE: Table = {
  "rules": [
    {
      "name": "the platform forbids a retry",
      "status": [429, 503, 529],
      "headers": { "x-should-retry": "false" },
      "waitingHelps": false
    },
    {
      "name": "the money or the plan is used up",
      "status": [429],
      "body": [
        "insufficient_quota",
        "enforced_spend_limit_reached",
        "public_api_billing_limit_exceeded"
      ],
      "waitingHelps": false
    },
    {
      "name": "the request is larger than the limit",
      "status": [429],
      "body": [
        "request too large",
        ", limit:0,",
        ", limit:0\\n",
        "(limit:0 ",
        "\"quotavalue\":\"0\""
      ],
      "waitingHelps": false
    },
    {
      "name": "Google's limit on sharing",
      "status": [403],
      "body": ["\"sharingratelimitexceeded\""],
      "waitingHelps": false
    },
    {
      "name": "Gemini's quota of a day",
      "status": [429],
      "body": ["perdayperproject", "permodelperday"],
      "atLeast": 600
    },
    {
      "name": "Google's quota of a day",
      "status": [403, 429],
      "body": ["\"dailylimitexceeded\""],
      "callers": "app",
      "atLeast": 600
    },
    {
      "name": "the account's quota of a day",
      "status": [403, 429],
      "body": ["\"policyname\":\"daily\"", "totalrequests limit exceeded"],
      "callers": "account",
      "atLeast": 600
    },
    {
      "name": "GitHub's secondary limit",
      "status": [403, 429],
      "body": ["secondary rate limit", "abuse detection mechanism"],
      "callers": "account",
      "penalty": 60
    },
    {
      "name": "GitHub's limit on GraphQL",
      "status": [200],
      "headers": { "x-ratelimit-remaining": "0" },
      "body": ["\"type\":\"rate_limit"],
      "penalty": 60
    },
    {
      "name": "Shopify's limit on GraphQL",
      "status": [200],
      "headers": { "x-shopify-api-version": "*" },
      "graphqlCode": "throttled",
      "penalty": 1
    },
    {
      "name": "GitHub's limit",
      "status": [429],
      "headers": { "x-github-request-id": "*" },
      "penalty": 60
    },
    {
      "name": "Google's quota of a user",
      "status": [403, 429],
      "body": ["\"userratelimitexceeded\"", "per minute per user"],
      "penalty": 60
    },
    {
      "name": "Google's quota of a project",
      "status": [403],
      "body": ["\"ratelimitexceeded\""],
      "callers": "app",
      "penalty": 60
    },
    {
      "name": "Google's other limits",
      "status": [429],
      "body": ["\"ratelimitexceeded\""],
      "penalty": 60
    },
    {
      "name": "Salesforce's limit on long calls",
      "status": [403],
      "body": ["\"request_limit_exceeded\""]
    },
    {
      "name": "Airtable's limit",
      "status": [429],
      "body": ["\"rate_limit_reached\""],
      "penalty": 30
    },
    {
      "name": "HubSpot's limit of ten seconds",
      "status": [429],
      "body": ["\"ten_secondly_rolling\""],
      "penalty": 10
    },
    {
      "name": "a limit on one object",
      "status": [429],
      "headers": { "ratelimit-reason": "jira-per-issue-on-write", "x-ratelimit-scope": "shared" },
      "callers": "request"
    },
    {
      "name": "Stripe's lock on one object",
      "status": [429],
      "body": ["\"lock_timeout\""],
      "callers": "request"
    },
    {
      "name": "a limit on the whole app",
      "status": [429],
      "headers": { "ratelimit-reason": "jira-quota-global", "x-ratelimit-global": "true" },
      "callers": "app"
    },
    {
      "name": "a limit on the whole account",
      "status": [429],
      "headers": { "ratelimit-reason": "jira-quota", "stripe-rate-limited-reason": "global" },
      "callers": "account"
    },
    { "name": "too many requests", "status": [429] },
    {
      "name": "forbidden for a time",
      "status": [403],
      "headers": {
        "retry-after": "*",
        "x-ratelimit-remaining": "0",
        "x-rate-limit-remaining": "0",
        "ratelimit-remaining": "0"
      }
    },
    {
      "name": "forbidden by a rate limit",
      "status": [403],
      "body": ["rate limit exceeded"]
    },
    {
      "name": "overloaded",
      "status": [529],
      "headers": { "retry-after": "*", "retry-after-ms": "*" }
    },
    {
      "name": "unavailable for a time",
      "status": [503],
      "headers": { "retry-after": "*", "retry-after-ms": "*", "x-ms-retry-after-ms": "*" },
      "mayBeProcessed": true
    }
  ],
  "delayHeaders": [
    ["retry-after-ms", 0.001],
    ["x-ms-retry-after-ms", 0.001],
    ["retry-after", 1]
  ],
  "delayPhrases": [
    "\"retrydelay\":",
    "\"retry_after\":",
    "\"retry_after_seconds\":",
    "try again in ",
    "retry in ",
    "retry after "
  ],
  "bucketPhrases": ["\"requestedquerycost\":", "\"currentlyavailable\":", "\"restorerate\":"],
  "resetHeaders": [
    ["x-ratelimit-remaining", "x-ratelimit-reset"],
    ["x-ratelimit-remaining", "x-ratelimit-reset-after"],
    ["x-rate-limit-remaining", "x-rate-limit-reset"],
    ["ratelimit-remaining", "ratelimit-reset"],
    ["x-ratelimit-remaining-requests", "x-ratelimit-reset-requests"],
    ["x-ratelimit-remaining-tokens", "x-ratelimit-reset-tokens"],
    ["anthropic-ratelimit-requests-remaining", "anthropic-ratelimit-requests-reset"],
    ["anthropic-ratelimit-tokens-remaining", "anthropic-ratelimit-tokens-reset"],
    ["anthropic-ratelimit-input-tokens-remaining", "anthropic-ratelimit-input-tokens-reset"],
    ["anthropic-ratelimit-output-tokens-remaining", "anthropic-ratelimit-output-tokens-reset"]
  ]
};
