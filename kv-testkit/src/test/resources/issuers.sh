# SPDX-License-Identifier: Apache-2.0
# Makes NAME.key and a self-signed NAME.pem in each way that IssuedFilesTest reads. $1 is keytool.
for curve in prime256v1 secp384r1 secp521r1; do
  openssl ecparam -genkey -name $curve -out $curve.key
done
openssl genpkey -algorithm RSA -out rsa.key
openssl pkey -in rsa.key -traditional -out pkcs1.key
openssl genpkey -algorithm RSA-PSS -out pss.key
openssl genpkey -algorithm RSA-PSS -pkeyopt rsa_pss_keygen_md:sha384 \
  -pkeyopt rsa_pss_keygen_mgf1_md:sha384 -pkeyopt rsa_pss_keygen_saltlen:48 -out pss384.key
openssl genpkey -algorithm ED25519 -out ed25519.key
for key in *.key; do
  openssl req -x509 -key "$key" -subj /CN=kv -days 2 \
    -addext subjectAltName=DNS:kv.test,DNS:orders_kv_1,IP:::1 -out "${key%.key}.pem"
done

"$1" -genkeypair -keyalg EC -dname CN=kv -ext san=dns:kv.test -keystore kv.p12 -storepass secret
"$1" -exportcert -rfc -keystore kv.p12 -storepass secret -file keytool.pem
openssl pkcs12 -in kv.p12 -passin pass:secret -nodes -nocerts -out keytool.key
