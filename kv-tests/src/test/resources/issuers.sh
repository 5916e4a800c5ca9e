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
    -addext subjectAltName=DNS:kv.test,DNS:orders_kv_1,DNS:kv.1st,DNS:kv-,DNS:3f2a,IP:::1 -out "${key%.key}.pem"
done

"$1" -genkeypair -keyalg EC -dname CN=kv -ext san=dns:kv.test -keystore kv.p12 -storepass secret
"$1" -exportcert -rfc -keystore kv.p12 -storepass secret -file keytool.pem
openssl pkcs12 -in kv.p12 -passin pass:secret -nodes -nocerts -out keytool.key

# A root of openssl, an intermediate of keytool, and below them a replica's certificate.
keytool="$1"
store() { "$keytool" -keystore chain.p12 -storepass secret "$@"; }
openssl req -x509 -key rsa.key -subj /CN=root -days 2 -out root.pem
store -genkeypair -alias middle -keyalg EC -dname CN=middle
store -certreq -alias middle -file middle.csr
echo basicConstraints=critical,CA:true > middle.ext
openssl x509 -req -in middle.csr -CA root.pem -CAkey rsa.key -set_serial 1 -days 2 \
  -extfile middle.ext -out middle.pem
openssl req -new -key secp384r1.key -subj /CN=kv -out leaf.csr
store -gencert -alias middle -rfc -validity 2 -ext san=dns:kv.test -ext eku=serverAuth,clientAuth \
  -infile leaf.csr -outfile leaf.pem
# Key and chain in one file, with the attributes and subjects that openssl prints between them.
openssl pkcs12 -export -inkey secp384r1.key -in leaf.pem -certfile middle.pem \
  -passout pass:secret -out leaf.p12
openssl pkcs12 -in leaf.p12 -passin pass:secret -nodes -out all.pem
openssl x509 -in root.pem -text -addtrust serverAuth -trustout -out trusted.pem
"$keytool" -importcert -noprompt -file root.pem -keystore trust.jks -storetype JKS -storepass secret
"$keytool" -list -rfc -keystore trust.jks -storepass secret > listed.pem

# Files that cannot be used as they are.
openssl pkey -in rsa.key -aes256 -passout pass:secret -out locked.key
openssl pkey -in rsa.key -aes256 -passout pass:secret -traditional -out locked-pkcs1.key
openssl x509 -in root.pem -outform der -out root.der
openssl crl2pkcs7 -nocrl -certfile root.pem -out root.p7b
